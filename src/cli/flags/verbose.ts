/**
 * The `--verbose` flag, for commands that by default print only a summary of their progress when there is no terminal.
 */
import { boolean } from '@oclif/core/flags';

export const verboseFlag = {
  verbose: boolean({ summary: 'Without a terminal, print the start and the duration of every step.' }),
};
