/** Flags of commands that wait for a lock or for leadership, and hold it. */
import { constants } from 'node:os';
import { boolean, custom, option } from '@oclif/core/flags';
import { ZkdError } from '../../errors.js';
import { parseDurationMs, parseWholeNumber } from '../../runtime/text/quantities.js';
import type { ContenderKind } from '../../recipes/index.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import { sessionTimeoutFlag } from './session.js';
import { durationFlag } from './duration.js';

/** Parses `--wait`. It also accepts yes and no, because ZKD_WAIT is a boolean for other commands. */
function parseWait(input: string): number {
  if (/^0+(ms|s|m|h)$/.test(input)) return 0;
  const shouldWait = parseBoolean(input);
  if (shouldWait === undefined) return parseDurationMs(input, 'Time to wait');
  return shouldWait ? Infinity : 0;
}

export const holdFlags = {
  ...sessionTimeoutFlag({ default: '30s' }),
  wait: custom<number>({
    env: 'ZKD_WAIT',
    helpValue: 'DURATION',
    parse: async (input) => parseWait(input),
    summary: 'Maximum time to wait until it is free. [default: no limit]',
    exclusive: ['no-wait'],
  })(),
  'no-wait': boolean({ env: 'ZKD_NO_WAIT', summary: 'Do not wait: exit 7 if somebody else holds it.' }),
};

export const lockFlags = {
  mode: option({
    options: ['read', 'write'] as const,
    env: 'ZKD_MODE',
    summary: 'Take the read or the write side of a read-write lock, instead of a mutex.',
    exclusive: ['permits'],
  })(),
  permits: custom<number>({
    env: 'ZKD_PERMITS',
    helpValue: 'N',
    parse: async (input) => parseWholeNumber(input, 'Number of permits', 1, 100_000),
    summary: 'Take one of N permits of a semaphore. All users of it must give the same N.',
  })(),
};

export const graceFlags = {
  grace: durationFlag({
    env: 'ZKD_GRACE',
    label: 'Grace',
    summary:
      'How long before the session can expire the command gets SIGTERM; at most a third of the session timeout. [default: 5s]',
  }),
  'on-suspend': custom<NodeJS.Signals>({
    env: 'ZKD_ON_SUSPEND',
    helpValue: 'SIGNAL',
    parse: async (input) => parseSignal(input),
    summary: 'Signal for the command and its process group when ZooKeeper does not confirm the session in time.',
  })(),
};

/** Parsed values of {@link holdFlags}. */
export interface HoldFlagValues {
  readonly wait?: number | undefined;
  readonly 'no-wait': boolean;
}

/** Returns how long to wait for the lock, or null for no limit. */
export function waitMsOf({ wait, 'no-wait': noWait }: HoldFlagValues): number | null {
  if (noWait) return 0;
  return wait === undefined || wait === Infinity ? null : wait;
}

export function contenderOf({
  mode,
  permits,
}: {
  readonly mode?: 'read' | 'write' | undefined;
  readonly permits?: number | undefined;
}): ContenderKind {
  if (permits !== undefined) return { kind: 'semaphore', permits };
  return { kind: mode ?? 'mutex' };
}

/** Parses a signal name, with or without its prefix: `USR1` or `SIGUSR1`. */
export function parseSignal(input: string): NodeJS.Signals {
  const name = `SIG${input.toUpperCase().replace(/^SIG/, '')}`;
  if (name in constants.signals) return name as NodeJS.Signals;
  throw new ZkdError('usage', `Signal ${JSON.stringify(input)} is unknown: use a name such as HUP or USR1`);
}
