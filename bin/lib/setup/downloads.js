// Gets programs that Debian does not have: from conda-forge with micromamba, or from their makers.
import { createHash } from 'node:crypto';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';

/** @typedef {import('./steps.js').Runner} Runner */

/**
 * Installs packages of conda-forge into `folder`.
 * @param {Runner} runner
 * @param {{ specs: string[], folder: string }} options
 */
export async function installFromConda(runner, { specs, folder }) {
  // On the same disk, micromamba links its downloads instead of copying them. The name is fixed, so that the next run
  // removes what a killed one has left.
  const mambaRoot = `${folder}.micromamba`;
  mkdirSync(mambaRoot, { recursive: true });
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => rmSync(mambaRoot, { recursive: true, force: true }));
  const env = { MAMBA_ROOT_PREFIX: mambaRoot, CONDA_PKGS_DIRS: join(mambaRoot, 'pkgs') };
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  await runner.run('micromamba', ['create', '--yes', '--prefix', folder, ...channel, ...specs], { env });
}

/**
 * Downloads the archive for a system, verifies its checksum, and unpacks it into `folder`.
 * @param {Runner} runner
 * @param {{ url: string, checksumFile: string, system: string, folder: string, stripComponents: number }} options `url`
 *   is the folder with the archives and the checksum file. The name of the archive ends with `system` and `.tar.gz`.
 */
export async function installFromArchive(runner, { url, checksumFile, system, folder, stripComponents }) {
  const checksums = readFileSync(await download(runner, `${url}/${checksumFile}`), 'utf8');
  const entry = new RegExp(`^(\\w+) +([\\w.-]+${system}\\.tar\\.gz)$`, 'm').exec(checksums);
  if (!entry) throw new Error(`${url} has no archive for ${system}`);
  const [, checksum, name] = entry;
  const archive = await download(runner, `${url}/${name}`);
  if (checksumOf(archive) !== checksum) {
    throw new Error(`${name} does not have the checksum that ${checksumFile} lists`);
  }
  await unpack(runner, archive, { folder, stripComponents });
}

/**
 * Downloads an archive that holds one folder, verifies its checksum, and unpacks that folder as `folder`.
 * @param {Runner} runner
 * @param {{ url: string, checksumSuffix: string, algorithm: string, folder: string }} options The checksum is the first
 *   word of the file at the same address with `checksumSuffix`.
 */
export async function installArchive(runner, { url, checksumSuffix, algorithm, folder }) {
  const name = basename(url);
  const [checksum] = readFileSync(await download(runner, `${url}${checksumSuffix}`), 'utf8').split(/\s/);
  const archive = await download(runner, url);
  if (checksumOf(archive, algorithm) !== checksum) {
    throw new Error(`${name} does not have the checksum that ${name}${checksumSuffix} lists`);
  }
  await unpack(runner, archive, { folder, stripComponents: 1 });
}

/**
 * Unpacks an archive, and removes it.
 * @param {Runner} runner
 * @param {string} archive
 * @param {{ folder: string, stripComponents: number }} options
 */
async function unpack(runner, archive, { folder, stripComponents }) {
  mkdirSync(folder, { recursive: true });
  await runner.run('tar', ['-xzf', archive, '-C', folder, `--strip-components=${stripComponents}`, '--no-same-owner']);
  rmSync(archive);
}

/**
 * Downloads a single program, verifies its checksum, and installs it into `folder`.
 * @param {Runner} runner
 * @param {{ url: string, folder: string, installedName?: string }} options The checksum is the first word of the file
 *   at the same address with the suffix `.sha256`.
 */
export async function installProgram(runner, { url, folder, installedName = basename(url) }) {
  const name = basename(url);
  const [checksum] = readFileSync(await download(runner, `${url}.sha256`), 'utf8').split(/\s/);
  const program = await download(runner, url);
  if (checksumOf(program) !== checksum) throw new Error(`${name} does not have the checksum that ${name}.sha256 lists`);
  mkdirSync(folder, { recursive: true });
  copyFileSync(program, join(folder, installedName));
  chmodSync(join(folder, installedName), 0o755);
  rmSync(program);
}

/** @param {string} path */
export const checksumOf = (path, algorithm = 'sha256') =>
  createHash(algorithm).update(readFileSync(path)).digest('hex');

/**
 * Downloads a file and returns its path. Unlike Node's fetch, curl uses the proxy variables.
 * @param {Runner} runner
 * @param {string} url
 */
async function download(runner, url) {
  const path = join(runner.workFolder, basename(url));
  await runner.run('curl', ['--fail', '--silent', '--show-error', '--location', '--output', path, url]);
  return path;
}
