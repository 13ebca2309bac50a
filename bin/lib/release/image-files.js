// Puts the package and kubectl into the root folder of the container image, for bin/images/zkd/build.
import { join } from 'node:path';
import { provideKubectl } from '../setup/kubernetes.js';
import { runCommand } from './command.js';
import { stagePackage } from './stage-package.js';

const definition = { name: 'image', help: 'Usage: node image-files.js ROOT', options: {}, argumentCount: 1 };
await runCommand(definition, async (runner, _, [root]) => {
  await Promise.all([
    // An engine on a Mac runs Linux on the same kind of CPU.
    stagePackage(runner, { folder: join(root, 'opt/zkd'), platforms: [`linux-${process.arch}`] }),
    provideKubectl(runner, join(root, 'usr/local/bin')),
  ]);
});
