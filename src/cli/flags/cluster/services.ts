/** The rule that `--services` of `cluster stop` and `cluster start` share. */
import { ZkdError } from '../../../errors.js';

export function rejectServicesWithMembers(hasServices: boolean, members: readonly number[]): void {
  if (hasServices && members.length > 0)
    throw new ZkdError('usage', '--services applies to the whole ensemble, so it cannot be used with members');
}
