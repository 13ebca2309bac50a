/** The working folder, for the processes that zkd starts. */
import { logIgnoredError } from '../ignore-error.js';

/** Gives a watchdog, which runs in the root folder, the working folder of the command that has started it. */
export const START_FOLDER_VARIABLE = 'ZKD_START_FOLDER';

/** Returns the working folder, or the root folder if it has been deleted. */
export function findWorkingFolder(): string {
  try {
    return process.cwd();
  } catch (error) {
    logIgnoredError('A helper program can run in any folder', error);
    return '/';
  }
}
