/** The entry point, which `bin/run.js` loads. */
import { setMaxListeners } from 'node:events';
import { dirname } from 'node:path';
import { settings } from '@oclif/core/settings';
import type { CommandContext } from './cli/command-context.js';
import { setAccountFallbacks } from './cli/input/account-variables.js';
import { restoreDroppedVariables } from './cli/input/dropped-variables.js';
import { recordInitialDescriptors } from './runtime/process/inherited-descriptors.js';

recordInitialDescriptors();
restoreDroppedVariables(process.env);

// On SIGUSR1, Node would open its debugger and continue. Exit like any other program, unless a command handles it.
process.on('SIGUSR1', () => {
  if (process.listenerCount('SIGUSR1') === 1) process.exit(138);
});

// Every request in flight listens to the command's abort signal. Node would warn users about the number of listeners.
setMaxListeners(0);

// Otherwise oclif looks for TypeScript sources if NODE_ENV is `development` or `test`, as it is in users' CI jobs.
settings.enableAutoTranspile = false;

/** The folder of the package. This file is in its folder `dist`. */
const ROOT = dirname(import.meta.dirname);

/** Runs the command in `args`. `context` replaces parts of its context, such as its streams. */
export async function execute(
  args: readonly string[] = process.argv.slice(2),
  context: Partial<CommandContext> = {},
): Promise<void> {
  // oclif reads these variables while it loads.
  setAccountFallbacks();
  const { startCommand } = await import('./cli/start.js');
  await startCommand(ROOT, args, context);
}
