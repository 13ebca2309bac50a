/** The program, for `bin/run.js`. */
import { setMaxListeners } from 'node:events';
import { fileURLToPath } from 'node:url';
import { settings } from '@oclif/core/settings';
import { setAccountFallbacks } from './cli/account-variables.js';

// Node opens its debugger at SIGUSR1 and goes on; any other program ends, unless it listens to it.
process.on('SIGUSR1', () => {
  if (process.listenerCount('SIGUSR1') === 1) process.exit(138);
});

// Every request under way listens to the signal that ends the command. Node would warn users about that.
setMaxListeners(0);

// Otherwise oclif looks for TypeScript sources if NODE_ENV is `development` or `test`, as it is in users' CI jobs.
settings.enableAutoTranspile = false;

/**
 * Runs what is typed to its end. `dir`: a path or `file:` URL in the folder of the package. oclif's `execute` would
 * fail after ten seconds if the output is still being read, as in a pager.
 */
export async function execute({ args = process.argv.slice(2), dir }: { args?: string[]; dir: string }): Promise<void> {
  setAccountFallbacks();
  const [{ run }, { handle }] = await Promise.all([import('@oclif/core/run'), import('@oclif/core/handle')]);
  const root = dir.startsWith('file:') ? fileURLToPath(dir) : dir;
  await run(args, { root, userPlugins: false, devPlugins: false }).catch(handle);
}
