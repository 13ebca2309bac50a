// Finds a Node.js that also runs in a container or on another machine. The builds of Homebrew, conda-forge and Linux
// distributions do not, because they load libraries of this machine.
import { delimiter, join } from 'node:path';
import { REQUIRED_RELEASE } from '../build-node.js';
import { outputOf } from '../setup/machine.js';

const DESCRIBE_NODE = `JSON.stringify({
  path: process.execPath,
  platform: process.platform + '-' + process.arch,
  release: Number.parseInt(process.versions.node, 10),
  isSingleFile: !Object.entries(process.config.variables).some(
    ([key, value]) => key.startsWith('node_shared') && value === true,
  ),
})`;

/**
 * Describes a Node.js, or returns undefined if the program is none that runs here.
 * @param {string} program
 * @returns {{ path: string, platform: string, release: number, isSingleFile: boolean } | undefined}
 */
export function describeNode(program) {
  const output = outputOf(program, ['--print', DESCRIBE_NODE]);
  return output?.startsWith('{') ? JSON.parse(output) : undefined;
}

/**
 * Returns the real path of the running Node.js if it is a single file, and otherwise that of the first one in PATH.
 * @returns {string | undefined}
 */
export function findPortableNode() {
  const inPath = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, 'node'));
  for (const program of [process.execPath, ...inPath]) {
    const node = describeNode(program);
    if (node?.isSingleFile && node.release >= REQUIRED_RELEASE) return node.path;
  }
  return undefined;
}
