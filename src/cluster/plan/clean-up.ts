/** Decides what happens to the containers, volumes and networks that a failed stage of `up` has created. Pure. */
import { hasReason } from '../../errors.js';
import type { ReadinessResult } from '../../servers/health/index.js';
import type { Operation } from './operations.js';

/** What is known about a stage that has failed. */
export interface StageFailure {
  readonly error: unknown;
  /** The kinds of the operations that have started. */
  readonly started: ReadonlySet<Operation['kind']>;
  readonly keepOnFailure?: boolean;
  /** Whether the next round recreates the containers with other ports. */
  readonly triesOtherPorts?: boolean;
  /** Whether the stage changes the users of an existing ensemble. */
  readonly changesUsers?: boolean;
  /** Whether a member was not allowed to start, because the data of the others differs. */
  readonly wasStartRefused?: boolean;
  /** The results of the waits for members whose data is older than this command. */
  readonly checks?: readonly ReadinessResult[];
  /** Whether one of those members was still starting when the time ran out. */
  readonly isStillStarting?: boolean;
}

/** With `needed`, the resources now belong to the ensemble, so the error does not report them as left behind. */
export type CleanUp = 'remove' | 'keep-on-request' | 'needed';

export function decideCleanUp(failure: StageFailure): CleanUp {
  const { error, started, checks = [] } = failure;
  // Another zkd process continues with the resources.
  if (hasReason(error, 'claimed')) return 'needed';
  // The ensemble may depend on a member that has been replaced or added to the server list.
  if (started.has('roll-member') || started.has('change-servers')) return 'needed';
  // `user rm` needs the container of a member that does not start, to remove a user from it.
  if (failure.changesUsers) return 'needed';
  // A problem in the data cannot be seen or fixed without the containers.
  if (failure.wasStartRefused || checks.some(hasFaultyData)) return 'needed';
  // A slow start would have to begin again.
  if (failure.isStillStarting) return 'needed';
  return failure.keepOnFailure && !failure.triesOtherPorts ? 'keep-on-request' : 'remove';
}

const hasFaultyData = ({ dispute, evaluations }: ReadinessResult): boolean =>
  dispute !== undefined || evaluations.some(({ problem }) => problem?.remedy.action === 'rebuild');
