// Gets programs that Debian does not have: from conda-forge with micromamba, or as an archive from their makers.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';

/** @typedef {import('./steps.js').Runner} Runner */

/**
 * Installs a package of conda-forge into `folder`.
 * @param {Runner} runner
 * @param {{ spec: string, folder: string, mambaRoot: string }} options `mambaRoot` receives the downloads. On the same
 *   disk as `folder`, micromamba links them instead of copying them.
 */
export async function installFromConda(runner, { spec, folder, mambaRoot }) {
  mkdirSync(mambaRoot, { recursive: true });
  const env = { MAMBA_ROOT_PREFIX: mambaRoot, CONDA_PKGS_DIRS: join(mambaRoot, 'pkgs') };
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  await runner.run('micromamba', ['create', '--yes', '--prefix', folder, ...channel, spec], { env });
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
  if (createHash('sha256').update(readFileSync(archive)).digest('hex') !== checksum) {
    throw new Error(`${name} does not have the checksum that ${checksumFile} lists`);
  }
  mkdirSync(folder, { recursive: true });
  await runner.run('tar', ['-xzf', archive, '-C', folder, `--strip-components=${stripComponents}`, '--no-same-owner']);
  rmSync(archive);
}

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
