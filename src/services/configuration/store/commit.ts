/**
 * Commits transactions that also update the state of a root. Each succeeds only if no other process has updated the
 * state since it was read.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasReason, mayBeDone, ZkdError } from '../../../errors.js';
import type { Reason } from '../../../reasons.js';
import { backoffMs } from '../../../runtime/async/backoff.js';
import { OPEN_ACL, type TransactionStep, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import {
  formatState,
  keysChangedBetween,
  MAX_RECENT_CHANGES,
  nextState,
  readState,
  statePath,
  type Change,
  type VersionedState,
  type RootState,
} from './state.js';
import { withFolders } from './tree.js';

/** Returns the step that writes the next state. It fails if the state has changed since it was read. */
export function stateStep(root: string, { version }: VersionedState, next: RootState): TransactionStep {
  const path = statePath(root);
  const data = formatState(next);
  return version === null ? { kind: 'create', path, data, acl: OPEN_ACL } : { kind: 'set', path, data, version };
}

const CONFLICT_REASONS: readonly Reason[] = ['bad-version', 'node-exists', 'no-node', 'not-empty'];

/** Whether another client has made a conflicting change first. */
export const isWriteConflict = (error: unknown): boolean => hasReason(error, ...CONFLICT_REASONS);

export interface Commit {
  readonly root: string;
  /** The state for which the steps were planned. */
  readonly state: VersionedState;
  readonly change: Change;
  /** All keys that the plan depends on, including those that need no change but have an expected version. */
  readonly keys: readonly string[];
  /** The steps of the plan. Each requires the version that its node had at the time of planning. */
  readonly steps: readonly TransactionStep[];
}

/** Maximum number of attempts if other processes keep changing the state. */
export const MAX_ATTEMPTS = 100;
/** Maximum number of attempts that end with a lost connection. */
export const MAX_CONNECTION_LOSSES = 10;

/** Sleeps before the next attempt. With these random delays, a hundred concurrent changes finish within seconds. */
export const backOff = (attempt: number): Promise<void> => sleep(Math.random() * backoffMs(attempt, 4, 500));

/**
 * Commits a change in one transaction and returns its revision. Retries if a concurrent change did not affect any of
 * `keys`. Rejects with a write conflict ({@link isWriteConflict}) if the change must be planned again, and with
 * `outcome: "unknown"` if the response was lost and the outcome can no longer be determined.
 */
export async function commit(session: ZooKeeperSession, { root, state, change, keys, steps }: Commit): Promise<number> {
  let known = state;
  let connectionLosses = 0;
  for (let attempt = 1; ; attempt++) {
    const next = nextState(known, change);
    try {
      await session.transact([stateStep(root, known, next), ...steps]);
      return next.revision;
    } catch (error) {
      const isLost = mayBeDone(error);
      const isRetryable = isLost || (isStateConflict(root, error) && attempt < MAX_ATTEMPTS);
      if (!isRetryable) throw error;
      await backOff(attempt);
      const latest = await readState(session, root).catch((reason: unknown) => {
        throw isLost ? unknownOutcomeError(root, error) : reason;
      });
      const age = latest.recent.findIndex(({ id }) => id === change.id);
      if (age >= 0) return latest.revision - age;
      // After so many newer changes, this one may no longer be in the list of recent changes.
      if (isLost && latest.revision - known.revision >= MAX_RECENT_CHANGES) throw unknownOutcomeError(root, error);
      if (isLost) connectionLosses += 1;
      if (connectionLosses === MAX_CONNECTION_LOSSES) throw repeatedConnectionLossError(root, error);
      if (!isUntouched(known, latest, keys)) throw writeConflictError(root, error);
      known = latest;
    }
  }
}

const isStateConflict = (root: string, error: unknown): boolean =>
  isWriteConflict(error) && error instanceof ZkdError && error.details['path'] === statePath(root);

/** Whether none of the keys, and nothing above or below them, was changed between two states. */
function isUntouched(before: RootState, latest: RootState, keys: readonly string[]): boolean {
  const changed = keysChangedBetween(before, latest);
  if (!changed) return false;
  const ours = withFolders(keys);
  const theirs = withFolders(changed);
  return !changed.some((key) => ours.has(key)) && !keys.some((key) => theirs.has(key));
}

/** Returns the error for a change that must be planned again. */
export const writeConflictError = (root: string, cause: unknown): ZkdError =>
  new ZkdError('conflict', `Another client has changed "${root}"`, {
    cause,
    details: { reason: 'bad-version', path: root },
  });

export const repeatedConnectionLossError = (root: string, cause: unknown): ZkdError =>
  new ZkdError('zookeeper-unavailable', `Cannot change "${root}": the connection was lost on every attempt`, {
    cause,
    details: { reason: 'connection-lost', path: root },
    suggestions: [cmd`zkd cluster logs`],
  });

function unknownOutcomeError(root: string, cause: unknown): ZkdError {
  const details = cause instanceof ZkdError ? cause.details : {};
  return new ZkdError(
    'zookeeper-unavailable',
    `The connection was lost while "${root}" was being changed: either all changes were written or none`,
    {
      cause,
      details: { ...details, path: root, outcome: 'unknown' },
      suggestions: ['Run the same command again to write any missing changes'],
    },
  );
}
