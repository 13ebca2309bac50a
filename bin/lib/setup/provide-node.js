// Puts the release of Node that zkd needs into the cache, for with-node.js. It is a program of its own, because a
// process holds the lock until it exits.
import { REQUIRED_RELEASE } from '../build-node.js';
import { acquireLock } from './lock.js';
import { addSystemFoldersToPath } from './machine.js';
import { provideNodeRelease } from './node-releases.js';
import { printError } from './output.js';
import { installPackagesForNode } from './packages.js';
import { runSteps, stopProgramsOnSignal } from './steps.js';

try {
  addSystemFoldersToPath();
  stopProgramsOnSignal();
  await acquireLock();
  await installPackagesForNode();
  await runSteps([{ name: 'node', run: (runner) => provideNodeRelease(runner, REQUIRED_RELEASE) }]);
} catch (error) {
  process.exitCode = printError(error);
  console.error(`zkd needs Node.js ${REQUIRED_RELEASE} or later. You can also install it yourself.`);
}
