/** The flag that lets an administrator bypass the ACLs of an ensemble. */
import { boolean } from '@oclif/core/flags';

/** This flag has no variable, because ACLs must never be ignored by accident. */
export const superUserFlag = {
  'super-user': boolean({
    summary: 'Bypass all ACLs of an ensemble that zkd manages. Requires access to its container engine.',
    helpGroup: 'ZOOKEEPER',
  }),
};
