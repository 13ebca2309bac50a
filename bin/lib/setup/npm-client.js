// The npm package zookeeper, the other client that zkd can use. It is compiled once for all clones.
import { lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkNoFoldersOfRoot } from './clone-owner.js';
import { CACHE, REPOSITORY } from './machine.js';
import { nodeFolderOf, pathWithNode, provideNodeRelease } from './node-releases.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

/** The release of Node that the package is compiled for. It does not compile for Node 26. */
export const NPM_CLIENT_RELEASE = 24;

const FOLDER = join(CACHE, 'npm-client');
const RANGE = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')).peerDependencies.zookeeper;
const STAMP = `${RANGE} node-${NPM_CLIENT_RELEASE} ${process.arch}`;

export const hasNpmClient = () => readStamp(FOLDER) === STAMP;

/** @param {import('./steps.js').Runner} runner */
export async function compileNpmClient(runner) {
  await provideNodeRelease(runner, NPM_CLIENT_RELEASE);
  if (hasNpmClient()) {
    report('client', `the npm package zookeeper is in ${FOLDER}`);
    return;
  }
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER, { recursive: true });
  // npm 12 runs only the install scripts that a project allows, and succeeds without them.
  writeFileSync(join(FOLDER, 'package.json'), JSON.stringify({ allowScripts: { zookeeper: true } }));
  report('client', `compiling the npm package zookeeper for Node ${NPM_CLIENT_RELEASE} in ${FOLDER}`);
  const nodeFolder = nodeFolderOf(NPM_CLIENT_RELEASE);
  const env = {
    PATH: pathWithNode(NPM_CLIENT_RELEASE),
    // By default, node-gyp uses one CPU and downloads Node's headers, which not every machine can.
    JOBS: 'max',
    npm_config_nodedir: nodeFolder,
    // A Node with shared libraries, such as conda-forge's, has their headers next to its own.
    CPATH: join(nodeFolder, 'include'),
  };
  await runner.run('npm', ['install', '--prefix', FOLDER, '--no-audit', '--no-fund', `zookeeper@${RANGE}`], { env });
  await runner.run('node', ['--require', join(FOLDER, 'node_modules/zookeeper'), '--eval', '0'], { env });
  writeStamp(FOLDER, STAMP);
}

/** Links the package into node_modules, from which `npm ci` removes it. */
export function linkNpmClient() {
  if (!hasNpmClient()) return;
  const link = join(REPOSITORY, 'node_modules/zookeeper');
  const target = join(FOLDER, 'node_modules/zookeeper');
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() && readlinkSync(link) === target) return;
  checkNoFoldersOfRoot([join(REPOSITORY, 'node_modules')]);
  rmSync(link, { recursive: true, force: true });
  symlinkSync(target, link);
}
