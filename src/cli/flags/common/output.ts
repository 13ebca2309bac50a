/** Flags for the output format. */
import { boolean, option } from '@oclif/core/flags';

export const OUTPUT_FORMATS = ['table', 'wide', 'name', 'json', 'yaml'] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** Whether `--json` is on the command line. It counts only before `--`, and has no environment variable. */
export function hasJsonFlag(argv: readonly string[]): boolean {
  const separatorIndex = argv.indexOf('--');
  return (separatorIndex === -1 ? argv : argv.slice(0, separatorIndex)).includes('--json');
}

/** The flags of every list. */
export const outputFlag = {
  output: option({
    options: OUTPUT_FORMATS,
    char: 'o',
    env: 'ZKD_OUTPUT',
    default: 'table',
    summary: 'Output format. "name" prints one name per line.',
  })(),
  'no-headers': boolean({ summary: 'Omit the titles of the columns.' }),
};
