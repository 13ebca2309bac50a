// npm run archive: builds the files of a release for one platform, from a Node.js on this machine.
import { join, resolve } from 'node:path';
import { REQUIRED_RELEASE } from '../build-node.js';
import { REPOSITORY } from '../setup/machine.js';
import { BAD_ARGUMENTS, SetupError } from '../setup/output.js';
import { runCommand } from './command.js';
import { writeReleaseFiles } from './files.js';
import { describeNode } from './portable-node.js';

const help = `Usage: npm run archive -- [--node PROGRAM] [--out FOLDER]

Builds an archive of zkd that needs no Node.js, with its installer.

  --node  the Node.js to put into the archive (default: the one that runs this)
  --out   the folder for the files (default: release)`;

/**
 * Returns the platform and the real path of a Node.js.
 * @param {string} program
 * @returns {[string, string]}
 */
function inspectNode(program) {
  const node = describeNode(program);
  if (!node) throw new SetupError(BAD_ARGUMENTS, `${program} is not a Node.js that runs here`);
  const { path, platform, release, isSingleFile } = node;
  if (release < REQUIRED_RELEASE)
    throw new SetupError(BAD_ARGUMENTS, `${path} is Node.js ${release}, but zkd needs ${REQUIRED_RELEASE} or later`);
  if (!isSingleFile)
    throw new SetupError(BAD_ARGUMENTS, `${path} needs libraries of this machine; pass an official Node.js to --node`);
  return [platform, path];
}

const options = { node: { type: 'string' }, out: { type: 'string' } };
await runCommand({ name: 'archive', help, options, argumentCount: 0 }, async (runner, flags) => {
  const nodes = new Map([inspectNode(flags.node ?? process.execPath)]);
  await writeReleaseFiles(runner, { out: resolve(flags.out ?? join(REPOSITORY, 'release')), nodes });
});
