/** Handles the features that do not work on Windows outside of WSL2. */
import { ZkdError } from '../errors.js';

const REASONS = {
  'process-tree': 'zkd would be unable to stop the command and its child processes',
  shell: 'it needs a POSIX shell',
  signals: 'Windows has no signals',
} as const;

/** Throws `refused` on native Windows. `feature` names the command or flag, and `needs` is the missing capability. */
export function rejectOnWindows(platform: NodeJS.Platform, feature: string, needs: keyof typeof REASONS): void {
  if (platform !== 'win32') return;
  throw new ZkdError('refused', `${feature} is not supported on native Windows: ${REASONS[needs]}`, {
    suggestions: ['Install zkd in WSL2, and run the command there'],
    details: { platform, override: null },
  });
}

/** Warns on native Windows, where mode 0600 has no effect, that other users may be able to read a private file. */
export function warnIfUnprotected(platform: NodeJS.Platform, path: string, warn: (text: string) => void): void {
  if (platform !== 'win32') return;
  warn(`zkd cannot restrict access to "${path}" on native Windows: keep it in a folder that only you can read`);
}
