// The clients and tools that tests use. Their Debian packages are unpacked, not installed, because of their many
// dependencies.
import { createHash } from 'node:crypto';
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { requireDebianArchive, runDebianTask, unpackPackages } from './debian.js';
import { CACHE, hasProgram, isDebian, isRoot } from './machine.js';
import { report, SetupError, UNAVAILABLE } from './output.js';
import { readStamp, writeStamp } from './stamp.js';

/** @typedef {import('./steps.js').Runner} Runner */

const CURATOR_PACKAGES = [
  'libcurator-client-java',
  'libcurator-framework-java',
  'libcurator-recipes-java',
  'libcurator-discovery-java',
  'libzookeeper-java',
  'libguava-java',
  'libnetty-java',
  'libslf4j-java',
  'libjackson2-annotations-java',
  'libjackson2-core-java',
  'libjackson2-databind-java',
];
const CURATOR_JARS = [
  'curator-client',
  'curator-framework',
  'curator-recipes',
  'curator-x-discovery',
  'zookeeper',
  'zookeeper-jute',
  'guava',
  'netty-buffer',
  'netty-codec',
  'netty-common',
  'netty-handler',
  'netty-resolver',
  'netty-transport',
  'netty-transport-native-epoll',
  'netty-transport-native-unix-common',
  'slf4j-api',
  'slf4j-simple',
  'jackson-annotations',
  'jackson-core',
  'jackson-databind',
];
const KAZOO_PACKAGES = ['python3-kazoo', 'python3-six'];
/** The KDC, its tools, and the libraries that these need besides those of a basic system. */
const KERBEROS_PACKAGES = [
  'krb5-kdc',
  'krb5-admin-server',
  'krb5-user',
  'libkrb5-3',
  'libk5crypto3',
  'libkrb5support0',
  'libgssapi-krb5-2',
  'libgssrpc4',
  'libkadm5clnt-mit12',
  'libkadm5srv-mit12',
  'libkdb5-10',
  'libverto1',
  'libverto-libev1',
  'libev4',
  'libss2',
  'libkeyutils1',
];
const KERBEROS_PROGRAMS = ['sbin/krb5kdc', 'sbin/kdb5_util', 'sbin/kadmin.local', 'bin/kinit', 'bin/klist'];
/** Podman, and the libraries that it needs besides those of a system with Docker. */
const PODMAN_PACKAGES = [
  'podman',
  'conmon',
  'libassuan0',
  'libdevmapper1.02.1',
  'libglib2.0-0',
  'libgpgme11',
  'libsubid4',
];
const PODMAN_PROGRAMS = ['bin/podman', 'bin/conmon'];
const GO_PACKAGES = ['golang-1.24-go', 'golang-1.24-src', 'golang-github-go-zookeeper-zk-dev'];

/** @param {string[]} names */
function stampOf(names) {
  const hash = createHash('sha256');
  for (const name of names) hash.update(`${name}\n`);
  return hash.digest('hex').slice(0, 16);
}

/** @param {string} folder */
function emptyFolder(folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
}

/** @param {Runner} runner */
export async function provideCurator(runner) {
  const folder = join(CACHE, 'curator');
  const stamp = stampOf([...CURATOR_PACKAGES, ...CURATOR_JARS]);
  if (readStamp(folder) === stamp) {
    report('curator', `its jars are in ${folder}`);
    return;
  }
  await requireDebianArchive(runner, 'download Curator');
  report('curator', `unpacking its jars into ${folder}`);
  const root = await unpackPackages(runner, 'bookworm', CURATOR_PACKAGES);
  const jars = CURATOR_JARS.map((jar) => `${jar}.jar`);
  emptyFolder(folder);
  for (const jar of jars) copyFileSync(join(root, 'usr/share/java', jar), join(folder, jar));
  writeStamp(folder, stamp);
}

/** @param {Runner} runner */
export async function provideKazoo(runner) {
  const folder = join(CACHE, 'kazoo');
  const stamp = stampOf(KAZOO_PACKAGES);
  if (readStamp(folder) === stamp) {
    report('kazoo', `it is in ${folder}`);
    return;
  }
  await requireDebianArchive(runner, 'download kazoo');
  report('kazoo', `unpacking it into ${folder}`);
  const modules = join(await unpackPackages(runner, 'trixie', KAZOO_PACKAGES), 'usr/lib/python3/dist-packages');
  emptyFolder(folder);
  for (const name of ['kazoo', 'six.py']) cpSync(join(modules, name), join(folder, name), { recursive: true });
  writeStamp(folder, stamp);
}

/**
 * Unpacks MIT Kerberos. An installed KDC would be a service that listens on all addresses.
 * @param {Runner} runner
 */
export async function provideKerberos(runner) {
  const folder = join(CACHE, 'kerberos');
  const stamp = stampOf([...KERBEROS_PACKAGES, ...KERBEROS_PROGRAMS]);
  if (readStamp(folder) === stamp) {
    report('kerberos', `its KDC is in ${folder}`);
    return;
  }
  await requireDebianArchive(runner, 'download Kerberos');
  report('kerberos', `unpacking its KDC into ${folder}`);
  const root = await unpackPackages(runner, 'bookworm', KERBEROS_PACKAGES);
  copyPrograms(root, KERBEROS_PROGRAMS, folder);
  writeStamp(folder, stamp);
}

/**
 * Unpacks the oldest podman that zkd supports. Installing it would add services and networks to the machine.
 * @param {Runner} runner
 */
export async function providePodman(runner) {
  const folder = join(CACHE, 'podman');
  const stamp = stampOf([...PODMAN_PACKAGES, ...PODMAN_PROGRAMS]);
  if (readStamp(folder) === stamp) {
    report('podman', `it is in ${folder}`);
    return;
  }
  await requireDebianArchive(runner, 'download podman');
  report('podman', `unpacking it into ${folder}`);
  copyPrograms(await unpackPackages(runner, 'bookworm', PODMAN_PACKAGES), PODMAN_PROGRAMS, folder);
  writeStamp(folder, stamp);
}

/**
 * Fills `folder` with these programs in `bin`, and with all unpacked libraries in `lib`.
 * @param {string} root
 * @param {string[]} programs
 * @param {string} folder
 */
function copyPrograms(root, programs, folder) {
  emptyFolder(folder);
  for (const program of programs) cpSync(join(root, 'usr', program), join(folder, 'bin', basename(program)));
  // The libraries are in folders that are named after the architecture.
  for (const parent of [join(root, 'lib'), join(root, 'usr/lib')].filter((path) => existsSync(path))) {
    for (const name of readdirSync(parent).filter((entry) => entry.includes('-linux-')))
      cpSync(join(parent, name), join(folder, 'lib'), { recursive: true, verbatimSymlinks: true });
  }
}

/** @param {Runner} runner */
export async function provideGo(runner) {
  const folder = join(CACHE, 'go');
  const stamp = stampOf(GO_PACKAGES);
  if (readStamp(folder) === stamp) {
    report('go', `it is in ${folder}`);
    return;
  }
  await requireDebianArchive(runner, 'download Go');
  report('go', `unpacking it into ${folder}`);
  const root = await unpackPackages(runner, 'trixie', GO_PACKAGES);
  emptyFolder(folder);
  // Go's folder in lib has relative links into share.
  cpSync(join(root, 'usr'), folder, { recursive: true, verbatimSymlinks: true });
  writeStamp(folder, stamp);
}

/** @param {Runner} runner */
export async function provideDockerCli(runner) {
  if (hasProgram('docker')) {
    report('docker', 'the docker CLI is there');
    return;
  }
  if (!isDebian() || !isRoot) {
    throw new SetupError(UNAVAILABLE, 'the tests need the docker CLI: install it, then run bin/setup again');
  }
  await runDebianTask(runner, 'install_docker_cli', runner.workFolder);
  report('docker', 'put the docker CLI into /usr/local/bin');
}
