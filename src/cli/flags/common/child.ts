/**
 * Flags of commands that run a child process and exit with its exit code. One flag makes zkd's own exit codes
 * distinguishable from the child's. The other writes the result to a file, because the child uses stdout.
 */
import { custom, string } from '@oclif/core/flags';
import { parseWholeNumber } from '../../../runtime/text/quantities.js';
import { findRawValue } from '../../input/raw-value.js';
import { advanced } from './help-group.js';

/** The highest offset for exit codes. zkd's own highest exit code is 143, and the sum must not exceed 255. */
const MAX_BASE = 112;

export const childFlags = advanced({
  'own-exit-base': custom<number>({
    env: 'ZKD_OWN_EXIT_BASE',
    helpValue: 'N',
    parse: async (input) => parseWholeNumber(input, 'Base of exit codes', 0, MAX_BASE),
    summary: "Add N (0-112) to zkd's own exit codes, to distinguish them from the command's.",
  })(),
  result: string({
    env: 'ZKD_RESULT',
    helpValue: 'FILE',
    summary: 'Write the result as JSON to this file, because the command uses stdout.',
  }),
});

/**
 * Returns the value of `--own-exit-base` or its variable, or 0 if there is no valid value. This works even if the
 * arguments cannot be parsed.
 */
export function ownExitBase(argv: readonly string[], env: Readonly<Record<string, string | undefined>>): number {
  const base = Number(findRawValue(argv, 'own-exit-base') ?? env['ZKD_OWN_EXIT_BASE'] ?? 0);
  return Number.isInteger(base) && base >= 0 && base <= MAX_BASE ? base : 0;
}
