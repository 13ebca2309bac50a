/** The flag of commands that summarize their progress in logs. */
import { boolean } from '@oclif/core/flags';

export const verboseFlag = {
  verbose: boolean({ summary: 'Without a terminal, print the start and the duration of every step.' }),
};
