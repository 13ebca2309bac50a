/** Flags of commands that wait for a lock or for leadership, and hold it. */
import { boolean, custom, option } from '@oclif/core/flags';
import { parseSignal } from '../../../runtime/process/signal-number.js';
import { parseWholeNumber } from '../../../runtime/text/quantities.js';
import type { ContenderKind, LockRequest } from '../../../services/recipes/index.js';
import { DEFAULT_TIMEOUT, sessionTimeoutFlag } from '../target/session.js';
import { durationFlag } from '../common/duration.js';
import { advanced } from '../common/help-group.js';
import { lockTimeoutFlag, parseLockWaitMs, parseWaitMs } from './lock-timeout.js';

export const HOLDER_SESSION_TIMEOUT = '30s';

export const holdFlags = (waitVariable: string, parseWait = parseWaitMs) => ({
  'no-wait': boolean({ env: 'ZKD_NO_WAIT', summary: 'Exit with 7 instead of waiting.' }),
  wait: custom<number>({
    env: waitVariable,
    helpValue: 'DURATION',
    parse: async (input) => parseWait(input, 'Time to wait'),
    summary: 'Maximum time to wait. [default: no limit]',
    exclusive: ['no-wait'],
  })(),
  ...advanced(sessionTimeoutFlag({ default: HOLDER_SESSION_TIMEOUT })),
});

/** The flags of {@link holdFlags} for a lock, which follow flock. */
export const lockWaitFlags = {
  ...holdFlags('ZKD_LOCK_WAIT', parseLockWaitMs),
  ...lockTimeoutFlag({
    summary: `Time to wait for ZooKeeper, and without --wait also for the lock. [default: ${DEFAULT_TIMEOUT}, for ZooKeeper only]`,
    default: DEFAULT_TIMEOUT,
  }),
};

export const lockFlags = {
  permits: custom<number>({
    env: 'ZKD_PERMITS',
    helpValue: 'N',
    parse: async (input) => parseWholeNumber(input, 'Number of permits', 1, 100_000),
    summary: 'Allow N holders at a time. If clients disagree, the lowest N applies.',
  })(),
  mode: option({
    options: ['read', 'write'] as const,
    env: 'ZKD_LOCK_MODE',
    summary: 'Use a read-write lock, which readers can share.',
    exclusive: ['permits'],
  })(),
};

export const graceFlags = advanced({
  grace: durationFlag({
    env: 'ZKD_GRACE',
    label: 'Grace',
    summary:
      'Time between SIGTERM and SIGKILL if the lock may be lost, at most a third of the session timeout. [default: 5s]',
  }),
  'on-suspend': custom<NodeJS.Signals>({
    env: 'ZKD_ON_SUSPEND',
    helpValue: 'SIGNAL',
    parse: async (input) => parseSignal(input),
    summary: 'Send this signal to the command and its process group when ZooKeeper is late in confirming the session.',
  })(),
});

/** Parsed values of {@link holdFlags}. */
export interface HoldFlagValues {
  readonly wait?: number;
  readonly 'no-wait': boolean;
}

/** Returns how long to wait for the lock, or null for no limit. */
export function waitMsOf({ wait, 'no-wait': noWait }: HoldFlagValues): number | null {
  if (noWait) return 0;
  return wait ?? null;
}

interface LockFlagValues extends HoldFlagValues {
  readonly mode?: 'read' | 'write';
  readonly permits?: number;
  readonly grace?: number;
}

export function lockRequestOf(path: string, flags: LockFlagValues): LockRequest {
  return { path, contender: contenderOf(flags), waitMs: waitMsOf(flags), graceMs: flags.grace };
}

function contenderOf({ mode, permits }: LockFlagValues): ContenderKind {
  if (permits !== undefined) return { kind: 'semaphore', permits };
  return { kind: mode ?? 'mutex' };
}
