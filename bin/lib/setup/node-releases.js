// The releases of Node that the tests install zkd with: from conda-forge if micromamba is there, else from nodejs.org.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CACHE, hasProgram, outputOf } from './machine.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

/** @typedef {import('./steps.js').Runner} Runner */

const RELEASES = [20, 22, 24, 26];
const ARCHIVES = process.env.ZKD_NODE_ARCHIVES || 'https://nodejs.org/dist';
/** On the same disk as the releases, so that micromamba links its downloads instead of copying them. */
const MAMBA_ROOT = join(CACHE, 'node/.micromamba');

/** @param {Runner} runner */
export async function provideNodeReleases(runner) {
  const usesConda = hasProgram('micromamba');
  const source = usesConda ? 'conda-forge' : ARCHIVES;
  for (const release of RELEASES) {
    const folder = join(CACHE, 'node', String(release));
    // An earlier set-up took Node from another source, and left an empty stamp.
    if (readStamp(folder) !== '' && outputOf(join(folder, 'bin/node'), ['--version'])?.startsWith(`v${release}.`)) {
      report('node', `release ${release} is in ${folder}`);
      continue;
    }
    report('node', `unpacking release ${release} from ${source} into ${folder}`);
    rmSync(folder, { recursive: true, force: true });
    if (usesConda) await installFromConda(runner, release, folder);
    else await installFromArchive(runner, release, folder);
    writeStamp(folder, source);
  }
  rmSync(MAMBA_ROOT, { recursive: true, force: true });
}

/**
 * @param {Runner} runner
 * @param {number} release
 * @param {string} folder
 */
async function installFromConda(runner, release, folder) {
  mkdirSync(MAMBA_ROOT, { recursive: true });
  const env = { MAMBA_ROOT_PREFIX: MAMBA_ROOT, CONDA_PKGS_DIRS: join(MAMBA_ROOT, 'pkgs') };
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  await runner.run('micromamba', ['create', '--yes', '--prefix', folder, ...channel, `nodejs=${release}`], { env });
}

/**
 * @param {Runner} runner
 * @param {number} release
 * @param {string} folder
 */
async function installFromArchive(runner, release, folder) {
  const url = `${ARCHIVES}/latest-v${release}.x`;
  const system = `${process.platform}-${process.arch}`;
  const checksums = readFileSync(await download(runner, url, 'SHASUMS256.txt'), 'utf8');
  const entry = new RegExp(`^(\\w+) +(node-[\\w.]+-${system}\\.tar\\.gz)$`, 'm').exec(checksums);
  if (!entry) throw new Error(`${url} has no archive for ${system}`);
  const [, checksum, name] = entry;
  const archive = await download(runner, url, name);
  if (createHash('sha256').update(readFileSync(archive)).digest('hex') !== checksum) {
    throw new Error(`${name} does not have the checksum that SHASUMS256.txt lists`);
  }
  mkdirSync(folder, { recursive: true });
  await runner.run('tar', ['-xzf', archive, '-C', folder, '--strip-components=1', '--no-same-owner']);
  rmSync(archive);
}

/**
 * Downloads a file and returns its path. Unlike Node's fetch, curl uses the proxy variables.
 * @param {Runner} runner
 * @param {string} url
 * @param {string} name
 */
async function download(runner, url, name) {
  const path = join(runner.workFolder, name);
  await runner.run('curl', ['--fail', '--silent', '--show-error', '--location', '--output', path, `${url}/${name}`]);
  return path;
}
