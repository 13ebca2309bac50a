/**
 * The `--verbose` flag, for commands that by default print only a summary of their progress when there is no terminal.
 */
import { boolean } from '@oclif/core/flags';

export const verboseFlag = {
  verbose: boolean({ summary: 'Log every step, even without a terminal.' }),
};
