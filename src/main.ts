/** The entry point, which `bin/run.js` loads. */
import { setMaxListeners } from 'node:events';
import { fileURLToPath } from 'node:url';
import { settings } from '@oclif/core/settings';
import { setAccountFallbacks } from './cli/account-variables.js';

// On SIGUSR1, Node would open its debugger and continue. Exit like any other program, unless a command handles it.
process.on('SIGUSR1', () => {
  if (process.listenerCount('SIGUSR1') === 1) process.exit(138);
});

// Every request in flight listens to the command's abort signal. Node would warn users about the number of listeners.
setMaxListeners(0);

// Otherwise oclif looks for TypeScript sources if NODE_ENV is `development` or `test`, as it is in users' CI jobs.
settings.enableAutoTranspile = false;

/**
 * Runs the command in `args`. `dir` is a path or `file:` URL inside the package. This replaces oclif's `execute`, which
 * fails after ten seconds if the output is still being read, as by a pager.
 */
export async function execute({ args = process.argv.slice(2), dir }: { args?: string[]; dir: string }): Promise<void> {
  setAccountFallbacks();
  const [{ run }, { handle }] = await Promise.all([import('@oclif/core/run'), import('@oclif/core/handle')]);
  const root = dir.startsWith('file:') ? fileURLToPath(dir) : dir;
  await run(args, { root, userPlugins: false, devPlugins: false }).catch(handle);
}
