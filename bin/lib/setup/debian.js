// Access to Debian packages, through debian-tasks.sh.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasProgram, isDebian, isRoot, outputOf } from './machine.js';
import { SetupError, UNAVAILABLE } from './output.js';

/** @typedef {import('./steps.js').Runner} Runner */

const TASKS = fileURLToPath(new URL('debian-tasks.sh', import.meta.url));

/**
 * Runs a function of debian-tasks.sh.
 * @param {Runner} runner
 * @param {string[]} args
 */
export const runDebianTask = (runner, ...args) => runner.run('bash', [TASKS, ...args]);

/** Checks whether apt uses Debian's own archive. Ubuntu's has other releases of ZooKeeper. */
export const hasDebianArchive = () => isDebian() && outputOf('bash', [TASKS, 'debian_archive']) !== undefined;

/** Checks whether packages can be downloaded from Debian's archive, if necessary after installing mmdebstrap. */
export const canUseDebianArchive = () => isDebian() && (isRoot || hasProgram('mmdebstrap') || hasDebianArchive());

/** @type {Promise<void> | undefined} */
let mmdebstrapInstallation;

/**
 * Makes Debian's archive available, or throws. Where apt uses another archive, mmdebstrap provides address and key.
 * @param {Runner} runner
 * @param {string} purpose What the packages are needed for.
 */
export async function requireDebianArchive(runner, purpose) {
  if (!isDebian()) throw new SetupError(UNAVAILABLE, `setup can ${purpose} only on Debian and Ubuntu`);
  if (hasProgram('mmdebstrap') || hasDebianArchive()) return;
  if (!isRoot) {
    throw new SetupError(UNAVAILABLE, `setup needs mmdebstrap to ${purpose}`, [
      'sudo apt-get install mmdebstrap debian-archive-keyring',
    ]);
  }
  // Several steps need it at the same time, and only one can use dpkg.
  mmdebstrapInstallation ??= runDebianTask(runner, 'install_packages', 'mmdebstrap', 'debian-archive-keyring');
  await mmdebstrapInstallation;
}

/**
 * Unpacks packages of a Debian release without their dependencies, and returns the root folder of their files.
 * @param {Runner} runner
 * @param {string} release
 * @param {string[]} packages
 */
export async function unpackPackages(runner, release, packages) {
  await runDebianTask(runner, 'unpack_from_release', runner.workFolder, release, ...packages);
  return join(runner.workFolder, 'root');
}
