// Docker Compose 5 for the tests. It comes from conda-forge if micromamba is there, else from its own releases. The
// machine's Compose is not used, because those of Debian and Ubuntu are too old for `zkd compose`.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { installFromConda, installProgram } from './downloads.js';
import { CACHE, hasProgram } from './machine.js';
import { report } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

const VERSION = '5.5.1';
const ARCHITECTURE = process.arch === 'arm64' ? 'aarch64' : 'x86_64';
const RELEASE_URL = `https://github.com/docker/compose/releases/download/v${VERSION}`;
const FOLDER = join(CACHE, 'docker-compose');

/** @param {import('./steps.js').Runner} runner */
export async function provideCompose(runner) {
  if (readStamp(FOLDER) === VERSION) {
    report('compose', `docker compose is in ${FOLDER}`);
    return;
  }
  const usesConda = hasProgram('micromamba');
  report('compose', `unpacking docker compose from ${usesConda ? 'conda-forge' : RELEASE_URL} into ${FOLDER}`);
  rmSync(FOLDER, { recursive: true, force: true });
  if (usesConda) await installFromConda(runner, { specs: [`docker-compose=${VERSION}`], folder: FOLDER });
  else await installOfficialRelease(runner);
  writeStamp(FOLDER, VERSION);
}

/** @param {import('./steps.js').Runner} runner */
async function installOfficialRelease(runner) {
  const url = `${RELEASE_URL}/docker-compose-${process.platform}-${ARCHITECTURE}`;
  mkdirSync(FOLDER, { recursive: true });
  await installProgram(runner, { url, folder: join(FOLDER, 'bin'), installedName: 'docker-compose' });
}
