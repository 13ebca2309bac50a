// Finds the system packages that are missing, and installs them with one call of apt.
import { existsSync } from 'node:fs';
import { runDebianTask } from './debian.js';
import { hasChromiumPackage, hasProgram, isDebian, isRoot, outputOf } from './machine.js';
import { FAILED, lastLines, report, SetupError, UNAVAILABLE } from './output.js';
import { Runner } from './steps.js';
import { scriptAsRoot } from './sudo.js';

/** The programs that `npm test` needs, with their Debian packages. */
const SHORT_TEST_PACKAGES = { gcc: 'gcc', git: 'git', openssl: 'openssl', ps: 'procps' };
/** The programs that the remaining tests need. */
const TEST_PACKAGES = {
  'g++': 'g++',
  make: 'make',
  javac: 'default-jdk-headless',
  python3: 'python3',
  sshd: 'openssh-server',
  sudo: 'sudo',
  zsh: 'zsh',
  shellcheck: 'shellcheck',
  curl: 'curl',
  ip: 'iproute2',
};

/** The plugin that connects the pods of the tests' Kubernetes. */
const CNI_BRIDGE = '/usr/lib/cni/bridge';

function missingEnginePackages() {
  const packages = [];
  // An interrupted installation may have left only some of these.
  if (!['dockerd', 'containerd', 'runc'].every(hasProgram)) packages.push('docker.io');
  if (!hasProgram('iptables')) packages.push('iptables');
  return packages;
}

/** @param {Record<string, string>} packagesByProgram */
const selectMissing = (packagesByProgram) =>
  Object.entries(packagesByProgram).flatMap(([program, name]) => (hasProgram(program) ? [] : [name]));

function missingShortTestPackages() {
  const packages = selectMissing(SHORT_TEST_PACKAGES);
  // The tests' HTTP server is linked with the static C library, which a compiler does not always come with.
  const library = outputOf('gcc', ['-print-file-name=libc.a']);
  if (process.platform === 'linux' && !(library && existsSync(library))) packages.push('libc6-dev');
  return packages;
}

/** @param {string} name */
const isInstalled = (name) =>
  outputOf('dpkg-query', ['--show', '--showformat=${db:Status-Status}', name]) === 'installed';

function missingTestPackages() {
  const packages = selectMissing(TEST_PACKAGES);
  // Without this package, Debian's Python cannot create the environment for Ruff and mypy.
  if (isDebian() && !isInstalled('python3-venv')) packages.push('python3-venv');
  if (isDebian() && !isInstalled('python3-yaml')) packages.push('python3-yaml');
  if (hasChromiumPackage() && !hasProgram('chromium-headless-shell')) packages.push('chromium-headless-shell');
  if (process.platform === 'linux' && !existsSync(CNI_BRIDGE)) packages.push('containernetworking-plugins');
  return packages;
}

/**
 * @param {import('./engine-state.js').Engine} engine
 * @param {import('./options.js').Options} options
 */
export async function installPackages(engine, { withShortTests, withTests, withSoak, isPartial }) {
  const packages = [];
  if (engine.state !== 'ok') packages.push(...missingEnginePackages());
  if (withShortTests) packages.push(...missingShortTestPackages());
  if (withTests) packages.push(...missingTestPackages());
  if (withSoak && process.platform === 'linux' && !hasProgram('journalctl')) packages.push('systemd');
  if (packages.length === 0) {
    report('packages', 'none missing');
    return;
  }
  if (isPartial) {
    report('packages', `missing for some tests: ${packages.join(' ')} (Debian's names)`);
    return;
  }
  await install(packages);
}

/** @param {string[]} packages */
async function install(packages) {
  const names = packages.join(' ');
  if (!isDebian()) {
    throw new SetupError(
      UNAVAILABLE,
      `missing: ${names} (Debian's names); setup installs packages on Debian and Ubuntu only`,
      ["install them with your system's package manager, then run bin/setup again"],
    );
  }
  const command = `apt-get update && apt-get install --yes --no-install-recommends ${names}`;
  if (!isRoot) {
    throw new SetupError(UNAVAILABLE, `missing: ${names}; only root can install packages`, [scriptAsRoot(command)]);
  }
  report('packages', `installing ${names}`);
  const runner = new Runner();
  try {
    await runDebianTask(runner, 'install_packages', ...packages);
  } catch {
    console.error(lastLines(runner.readLog(), 30));
    throw new SetupError(FAILED, 'installing packages failed; the end of its output is above', [scriptAsRoot(command)]);
  }
}
