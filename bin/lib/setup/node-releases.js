// The releases of Node that the tests install zkd with: from conda-forge if micromamba is there, else from nodejs.org.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { installFromArchive, installFromConda } from './downloads.js';
import { CACHE, hasProgram, outputOf } from './machine.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

/** @typedef {import('./steps.js').Runner} Runner */

const RELEASES = [20, 22, 24, 26];
const ARCHIVES = process.env.ZKD_NODE_ARCHIVES || 'https://nodejs.org/dist';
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
    if (usesConda) await installFromConda(runner, { specs: [`nodejs=${release}`], folder, mambaRoot: MAMBA_ROOT });
    else await installOfficialRelease(runner, { release, system: `${process.platform}-${process.arch}`, folder });
    writeStamp(folder, source);
  }
  rmSync(MAMBA_ROOT, { recursive: true, force: true });
}

/**
 * Unpacks the newest version of a release, after it has verified the checksum.
 * @param {Runner} runner
 * @param {{ release: number, system: string, folder: string }} options
 */
export async function installOfficialRelease(runner, { release, system, folder }) {
  await installFromArchive(runner, {
    url: `${ARCHIVES}/latest-v${release}.x`,
    checksumFile: 'SHASUMS256.txt',
    system,
    folder,
    stripComponents: 1,
  });
}
