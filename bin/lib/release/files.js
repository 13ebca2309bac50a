// Writes the files that users download: the npm package, an archive for each platform, the installer and the checksums.
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checksumOf } from '../setup/downloads.js';
import { REPOSITORY } from '../setup/machine.js';
import { report } from '../setup/output.js';
import { readVersion, stagePackage } from './stage-package.js';
import { listFiles, writeTarball } from './tarball.js';

/** @typedef {import('../setup/steps.js').Runner} Runner */

/** Where the licence is, from the folder of the program: in an official release, and in a system package. */
const NODE_LICENCES = ['../LICENSE', '../share/doc/nodejs/LICENSE', '../share/doc/node/LICENSE'];
const NATIVE_BINARY = /\/@koromix\/koffi-([^/]+)\//;

/**
 * @param {Runner} runner
 * @param {{ out: string, nodes: Map<string, string>, repository?: string }} options `nodes` has the program of Node.js
 *   for each platform. `repository` is the address of the project on GitHub.
 */
export async function writeReleaseFiles(runner, { out, nodes, repository }) {
  const version = readVersion();
  const staged = join(runner.workFolder, 'package');
  await stagePackage(runner, { folder: staged, platforms: [...nodes.keys()], repository });
  const tarballs = new Map([[`zkd-${version}.tgz`, listFiles(staged, 'package')]]);
  for (const [platform, node] of nodes) {
    const name = `zkd-${version}-${platform}`;
    tarballs.set(`${name}.tar.gz`, listArchiveFiles(name, { staged, platform, node }));
  }
  mkdirSync(out, { recursive: true });
  await Promise.all([...tarballs].map(([name, files]) => writeTarball(join(out, name), files)));
  const downloads = repository === undefined ? '' : `${repository}/releases/download/v${version}`;
  const installer = readFileSync(join(REPOSITORY, 'bin/install.sh'), 'utf8');
  writeFileSync(join(out, 'install.sh'), installer.replace("from=''", `from='${downloads}'`), { mode: 0o755 });
  const names = [...tarballs.keys(), 'install.sh'];
  writeFileSync(join(out, 'SHA256SUMS'), names.map((name) => `${checksumOf(join(out, name))}  ${name}\n`).join(''));
  for (const name of [...names, 'SHA256SUMS']) report('written', join(out, name));
}

/**
 * @param {string} name The folder in the archive.
 * @param {{ staged: string, platform: string, node: string }} parts
 * @returns {[name: string, path: string][]}
 */
function listArchiveFiles(name, { staged, platform, node }) {
  /** @param {[string, string]} entry */
  const isForPlatform = ([file]) => (NATIVE_BINARY.exec(file)?.[1] ?? platform) === platform;
  return [
    [`${name}/bin/zkd`, join(REPOSITORY, 'bin/lib/release/launcher.sh')],
    [`${name}/libexec/node`, node],
    [`${name}/libexec/node.LICENSE`, findLicence(node)],
    ...listFiles(staged, `${name}/libexec/zkd`).filter(isForPlatform),
  ];
}

/** @param {string} node */
function findLicence(node) {
  const licence = NODE_LICENCES.map((path) => join(dirname(realpathSync(node)), path)).find(existsSync);
  if (licence === undefined)
    throw new Error(`the licence of ${node} was not found; use an official release of Node.js`);
  return licence;
}
