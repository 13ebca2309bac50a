// Prints the path of the Node.js that bin/images/zkd/build copies into a base of Debian packages.
import { SetupError, UNAVAILABLE } from '../setup/output.js';
import { runCommand } from './command.js';
import { findPortableNode } from './portable-node.js';

const help = 'Usage: node image-node.js';

await runCommand({ name: 'image', help, options: {}, argumentCount: 0 }, async () => {
  const path = findPortableNode();
  if (path === undefined) {
    throw new SetupError(UNAVAILABLE, 'this Node.js needs libraries of this machine; add an official Node.js to PATH');
  }
  console.log(path);
});
