// actionlint checks the manual's workflow for GitHub Actions. It comes from conda-forge if micromamba is there, else
// from its releases on GitHub.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { installFromArchive, installFromConda } from './downloads.js';
import { CACHE, hasProgram } from './machine.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

/** @typedef {import('./steps.js').Runner} Runner */

/** The version is fixed, because a later one may have rules that fail an unchanged example. */
const VERSION = '1.7.12';
const RELEASE_URL = `https://github.com/rhysd/actionlint/releases/download/v${VERSION}`;
const FOLDER = join(CACHE, 'actionlint');
const MAMBA_ROOT = join(CACHE, '.micromamba');

/** @param {Runner} runner */
export async function provideActionlint(runner) {
  if (readStamp(FOLDER) === VERSION) {
    report('actionlint', `it is in ${FOLDER}`);
    return;
  }
  const usesConda = hasProgram('micromamba');
  report('actionlint', `unpacking it from ${usesConda ? 'conda-forge' : RELEASE_URL} into ${FOLDER}`);
  rmSync(FOLDER, { recursive: true, force: true });
  if (usesConda) await installCondaPackage(runner);
  else await installOfficialRelease(runner);
  writeStamp(FOLDER, VERSION);
}

/** @param {Runner} runner */
async function installCondaPackage(runner) {
  try {
    await installFromConda(runner, { specs: [`actionlint=${VERSION}`], folder: FOLDER, mambaRoot: MAMBA_ROOT });
  } finally {
    rmSync(MAMBA_ROOT, { recursive: true, force: true });
  }
}

/** @param {Runner} runner */
async function installOfficialRelease(runner) {
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  await installFromArchive(runner, {
    url: RELEASE_URL,
    checksumFile: `actionlint_${VERSION}_checksums.txt`,
    system: `${process.platform}_${architecture}`,
    folder: join(FOLDER, 'bin'),
    stripComponents: 0,
  });
}
