// The set-up and the tests need a POSIX system.
import { SetupError, UNAVAILABLE } from './output.js';

export function rejectNativeWindows() {
  if (process.platform !== 'win32') return;
  throw new SetupError(UNAVAILABLE, 'the set-up and the tests do not run on native Windows; use WSL2', [
    'wsl --install    # then clone zkd inside WSL2, and run this command there',
    'npm ci    # only builds zkd, which then runs as: node bin/run.js',
  ]);
}
