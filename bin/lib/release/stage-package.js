// Puts together the files of the npm package, from which the archives and the container image are also made.
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '../setup/machine.js';

/** @typedef {import('../setup/steps.js').Runner} Runner */

/** @param {string} path */
const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'));

/** @returns {string} */
export const readVersion = () => readJson(join(REPOSITORY, 'package.json')).version;

/**
 * Builds the package, and unpacks it into a folder.
 * @param {Runner} runner
 * @param {{ folder: string, platforms: string[], repository?: string }} options Kerberos will work on the `platforms`.
 *   npm accepts a package from a workflow only if the package names that workflow's `repository`.
 */
export async function stagePackage(runner, { folder, platforms, repository }) {
  await runner.run('npm', ['run', 'build']);
  await unpack(runner, await fetchPackage(runner, '.'), folder);
  const manifest = readJson(join(folder, 'package.json'));
  // Only the sources need this script, and npm would warn on every installation that it was not run.
  delete manifest.scripts.prepare;
  if (repository !== undefined) manifest.repository = { type: 'git', url: `git+${repository}.git` };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  await Promise.all(platforms.map((platform) => addNativeBinary(runner, folder, platform)));
}

/**
 * Adds the binaries through which zkd calls Kerberos. The build has only the one for this machine's C library.
 * @param {Runner} runner
 * @param {string} folder
 * @param {string} platform
 */
async function addNativeBinary(runner, folder, platform) {
  const name = `@koromix/koffi-${platform}`;
  const target = join(folder, 'dist/node_modules', name);
  const installed = join(REPOSITORY, 'node_modules', name);
  if (existsSync(installed)) return cpSync(installed, target, { recursive: true, dereference: true });
  const { version, integrity } = readJson(join(REPOSITORY, 'package-lock.json')).packages[`node_modules/${name}`];
  const tarball = await fetchPackage(runner, `${name}@${version}`);
  const checksum = createHash('sha512').update(readFileSync(tarball)).digest('base64');
  if (integrity !== `sha512-${checksum}`) throw new Error(`${name} does not have the checksum in package-lock.json`);
  await unpack(runner, tarball, target);
}

/**
 * Returns the path of a packed package. The scripts are left out, because ours change package.json for a while, and
 * other processes may work with these sources.
 * @param {Runner} runner
 * @param {string} spec
 */
async function fetchPackage(runner, spec) {
  const folder = mkdtempSync(join(runner.workFolder, 'pack-'));
  await runner.run('npm', ['pack', '--ignore-scripts', '--pack-destination', folder, spec]);
  return join(folder, readdirSync(folder)[0]);
}

/**
 * @param {Runner} runner
 * @param {string} tarball
 * @param {string} folder
 */
async function unpack(runner, tarball, folder) {
  mkdirSync(folder, { recursive: true });
  await runner.run('tar', ['-xzf', tarball, '-C', folder, '--strip-components=1', '--no-same-owner']);
}
