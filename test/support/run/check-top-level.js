// Fails if git tracks something unexpected at the top level, such as the output of a command.
import { fileURLToPath } from 'node:url';
import { findUnlistedNames } from './checkout.js';

for (const name of findUnlistedNames(fileURLToPath(new URL('../../..', import.meta.url)))) {
  console.error(`git tracks "${name}". Remove it, or add it to TOP_LEVEL in test/support/run/checkout.js.`);
  process.exitCode = 1;
}
