/** `--timeout` and `--wait` of the commands that take a lock, with the meaning that they have in flock. Pure. */
import { custom } from '@oclif/core/flags';
import { MAX_TIMER_MS, parseDurationMs } from '../../../runtime/text/quantities.js';
import type { Invocation } from '../../input/invocation.js';
import { DEFAULT_TIMEOUT } from '../target/session.js';

/** flock reads its seconds with strtold(3), which accepts these two forms. */
const DECIMAL = /^\s*\+?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const HEXADECIMAL = /^\s*\+?0x(?=\.?[\da-f])([\da-f]*)(?![\da-f])\.?([\da-f]*)(?:p([+-]?\d+))?$/i;

function readSeconds(input: string): number | undefined {
  if (DECIMAL.test(input)) return Number(input);
  const match = HEXADECIMAL.exec(input);
  if (!match) return undefined;
  const [, whole = '', fraction = '', exponent = '0'] = match;
  return Number.parseInt(`${whole}${fraction}`, 16) * 2 ** (Number(exponent) - 4 * fraction.length);
}

/** Parses a duration that may be 0. */
export const parseWaitMs = (input: string, label: string): number =>
  /^0+(ms|s|m|h)?$/.test(input) ? 0 : parseDurationMs(input, label);

/** Parses a duration that may be 0, or a number of seconds. A number above the limit of a timer is reduced to it. */
export function parseLockWaitMs(input: string, label: string): number {
  const seconds = readSeconds(input);
  if (seconds === undefined) return parseWaitMs(input, label);
  return seconds === 0 ? 0 : Math.min(Math.max(1, Math.round(seconds * 1000)), MAX_TIMER_MS);
}

/** Defines `--timeout`. The command has to call {@link resolveLockTimeout}, or else {@link checkPlainTimeout}. */
export const lockTimeoutFlag = (options: { readonly summary: string; readonly default: string }) => ({
  timeout: custom<number>({
    env: 'ZKD_TIMEOUT',
    helpValue: 'DURATION',
    parse: async (input) => parseLockWaitMs(input, 'Timeout'),
  })({
    summary: options.summary,
    default: async () => parseDurationMs(options.default),
    defaultHelp: async () => undefined,
  }),
});

/** Throws `usage` unless `--timeout` or its variable is a duration that other commands accept. */
export function checkPlainTimeout(invocation: Invocation): void {
  const variable = invocation.variables.find(({ flag }) => flag === 'timeout');
  const input = invocation.explicitValueOf('timeout') ?? variable?.value;
  if (input !== undefined) parseDurationMs(input, 'Timeout');
}

export interface WaitFlagValues {
  /** The time to wait for the connection and for each response. */
  readonly timeout: number;
  readonly wait?: number;
  readonly 'no-wait'?: boolean;
}

/** Returns the flags with an explicit `--timeout` split into the wait for the lock and the time to connect. */
export function resolveLockTimeout(flags: WaitFlagValues, invocation: Invocation): WaitFlagValues {
  const { timeout } = flags;
  if (!invocation.isExplicit('timeout')) {
    checkPlainTimeout(invocation);
    return flags;
  }
  const minConnectMs = parseDurationMs(DEFAULT_TIMEOUT);
  // Only flags count here, because --timeout overrides the variables of --wait and --no-wait.
  const hasOwnLimit = invocation.isExplicit('wait') || invocation.isExplicit('no-wait');
  if (hasOwnLimit) return timeout === 0 ? { ...flags, timeout: minConnectMs } : flags;
  return { timeout: Math.max(timeout, minConnectMs), wait: timeout, 'no-wait': false };
}
