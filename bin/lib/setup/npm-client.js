// The npm package zookeeper, the other client that zkd can use. It is compiled once for all clones and one Node ABI.
import {
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { checkNoFoldersOfRoot } from './clone-owner.js';
import { CACHE, readOrEmpty, REPOSITORY } from './machine.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

const FOLDER = join(CACHE, 'npm-client');

/** @param {import('./steps.js').Runner} runner */
export async function compileNpmClient(runner) {
  const range = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')).peerDependencies.zookeeper;
  const stamp = `${range} ${process.versions.modules} ${process.arch}`;
  if (readStamp(FOLDER) === stamp) {
    report('client', `the npm package zookeeper is in ${FOLDER}`);
    return;
  }
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER, { recursive: true });
  // npm 12 runs only the install scripts that a project allows, and succeeds without them.
  writeFileSync(join(FOLDER, 'package.json'), JSON.stringify({ allowScripts: { zookeeper: true } }));
  report('client', `compiling the npm package zookeeper in ${FOLDER}`);
  // By default, node-gyp uses one CPU and downloads Node's headers, which not every machine can.
  const nodeFolder = findNodeWithHeaders();
  // A Node with shared libraries, such as conda-forge's, has their headers next to its own.
  const headers = nodeFolder && { npm_config_nodedir: nodeFolder, CPATH: join(nodeFolder, 'include') };
  const env = { JOBS: 'max', ...headers };
  await runner.run('npm', ['install', '--prefix', FOLDER, '--no-audit', '--no-fund', `zookeeper@${range}`], { env });
  await runner.run(process.execPath, ['--require', join(FOLDER, 'node_modules/zookeeper'), '--eval', '0']);
  writeStamp(FOLDER, stamp);
}

/** Links the package into node_modules, from which `npm ci` removes it. */
export function linkNpmClient() {
  if (readStamp(FOLDER) === '') return;
  const link = join(REPOSITORY, 'node_modules/zookeeper');
  const target = join(FOLDER, 'node_modules/zookeeper');
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() && readlinkSync(link) === target) return;
  checkNoFoldersOfRoot([join(REPOSITORY, 'node_modules')]);
  rmSync(link, { recursive: true, force: true });
  symlinkSync(target, link);
}

/** Returns the folder in which this Node is installed, if that has the headers of this version. */
function findNodeWithHeaders() {
  const folder = resolve(realpathSync(process.execPath), '../..');
  const header = readOrEmpty(join(folder, 'include/node/node_version.h'));
  const parts = ['MAJOR', 'MINOR', 'PATCH'].map((part) => header.match(`define NODE_${part}_VERSION (\\d+)`)?.[1]);
  return parts.join('.') === process.versions.node ? folder : undefined;
}
