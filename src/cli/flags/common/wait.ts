/** Flags for timeouts and intervals. */
import { boolean, custom } from '@oclif/core/flags';
import { parseDurationMs, parseWholeNumber } from '../../../runtime/text/quantities.js';
import { durationFlag } from './duration.js';
import { invalidValue } from '../../../errors.js';

/** Defines `--timeout`, whose value is in milliseconds. The default differs by command. */
export const timeoutFlag = (options: { readonly default: string }) => ({
  timeout: durationFlag({
    env: 'ZKD_TIMEOUT',
    summary: `Maximum time to wait, such as 500ms, 30s or 2m.`,
    default: options.default,
    label: 'Timeout',
  }),
});

/** The `--timeout` of commands that probe members, but wait for nothing else. */
export const probeTimeoutFlag = {
  timeout: durationFlag({
    summary:
      'Time to wait for each response. For the client port, at most 20s counts. [default: 2s, 4s with TLS, 5s for a write]',
    label: 'Timeout',
  }),
};

export const waitFlag = {
  wait: boolean({
    env: 'ZKD_CLUSTER_WAIT',
    allowNo: true,
    default: true,
    summary: 'Wait until the ensemble is ready.',
  }),
};

/** Defines a flag for the number of things that have to exist. `label` names the value in an error message. */
export const minCountFlag = (label: string, summary: string) =>
  custom<number>({ helpValue: 'N', parse: async (input) => parseWholeNumber(input, label, 1, 2 ** 31 - 1), summary })();

const MIN_INTERVAL_MS = 100;

/** Defines `--interval` for commands that poll. Its value is in milliseconds. */
export const intervalFlag = (options: { readonly default: string; readonly meaning?: string }) => ({
  interval: durationFlag({
    env: 'ZKD_INTERVAL',
    summary: `${options.meaning ?? 'Time between checks with --watch'}, at least 100ms.`,
    default: options.default,
    parse: (input) => {
      const intervalMs = parseDurationMs(input, 'Interval');
      if (intervalMs < MIN_INTERVAL_MS) throw invalidValue('Interval', input, '100ms or more');
      return intervalMs;
    },
  }),
});
