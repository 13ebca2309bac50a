/**
 * Groups of tests that need more than Node. A test names its groups as tags. As root on Debian, or with
 * `ZKD_ALL_TESTS=1`, all of them run, and fail if something is missing. Without that variable, root may skip what apt
 * does not have: Kubernetes, Solr, Kafka, actionlint, Ruff and mypy, an official Node, and Chromium on Ubuntu.
 * Elsewhere, groups with missing requirements are skipped.
 */
import { spawnSync } from 'node:child_process';
import { findPortableNode } from '../../../bin/lib/release/portable-node.js';
import { hasChromiumPackage, isDebian } from '../../../bin/lib/setup/machine.js';
import { CACHE, COMPOSE, DEFAULT_SOCKET, ENGINE_SOCKET, isRoot } from '../machines/machine.js';
import { SHORT_RUN_GROUPS } from './short-run.js';

const SHORT_RUN_IMAGES = 'zkd/zookeeper:3.9 zkd/haproxy:2.6';
const ALL_IMAGES = `${SHORT_RUN_IMAGES} zkd/zookeeper:3.8 zkd/zookeeper:3.9.3`;
const isInstalled = (...folders: string[]): string =>
  folders.map((folder) => `test -e "$CACHE/${folder}/.zkd-setup"`).join(' && ');

/** For each group: what its tests cover, what they need, and a shell command that succeeds if that is available. */
const GROUPS = {
  engine: [
    'all of test/integration and test/e2e',
    'Docker on a socket of this machine, its CLI, and the images of bin/setup',
    'docker --host "unix://$ENGINE_SOCKET" image inspect $IMAGES',
  ],
  root: ['swarms, killed engines, full disks, bin/setup', 'root on Debian or Ubuntu', 'false'],
  // In a virtual machine, an engine cannot reach a registry on loopback, and may not see temporary files.
  linux: [
    'process trees, lock contention, local registries, mounted programs and files',
    'Linux with /proc, GNU tools and bash 5',
    `test -e /proc/self/stat && command -v setsid && stat --version && bash -c 'test -n "$EPOCHREALTIME"'`,
  ],
  bridge: [
    'remote engines, zkd in a container, clients of a balancer',
    `an engine on ${DEFAULT_SOCKET} with the bridge docker0, and ip`,
    `test -w ${DEFAULT_SOCKET} && ip address show docker0`,
  ],
  apt: ['images that are built here', "apt with Debian's archive", 'apt-get indextargets | grep -q "^Origin: Debian"'],
  gcc: [
    'registry, balancers, delivery',
    'gcc for Linux with a static C library',
    'test "$(uname)" = Linux && test -e "$(gcc -print-file-name=libc.a)"',
  ],
  curator: ['clients in Java', 'a JDK, and Curator from apt', `${isInstalled('curator')} && command -v javac`],
  kazoo: ['clients in Python', 'python3, and kazoo from apt', `${isInstalled('kazoo')} && command -v python3`],
  pyyaml: ['types in YAML and JSON', 'python3 with PyYAML', 'python3 -c "import yaml"'],
  kerberos: [
    'logins with Kerberos and the files of Java clients',
    "MIT Kerberos from apt, the system's GSSAPI library, and keytool",
    `${isInstalled('kerberos')} && command -v keytool && /sbin/ldconfig -p | grep -q libgssapi_krb5`,
  ],
  podman: [
    'logs on podman',
    'root, runc, and podman from bin/setup',
    `${isInstalled('podman')} && test "$(id -u)" = 0 && command -v runc`,
  ],
  compose: ['compose files of the manual, .env files', 'docker compose', '"$COMPOSE" version'],
  'npm-client': ['ZKD_CLIENT=zookeeper', 'the npm package zookeeper, which is compiled', isInstalled('npm-client')],
  'node-releases': ['the installed package', 'Node 24 and 26 from bin/setup', isInstalled('node/24', 'node/26')],
  'portable-node': [
    'the archive, the image, zkd in a container, simulated systems',
    'an official build of Node 26 in PATH, which is a single file',
    'test -n "$PORTABLE_NODE"',
  ],
  sshd: ['engines behind ssh', 'ssh and sshd', 'command -v ssh && test -x /usr/sbin/sshd'],
  openssl: ['TLS', 'OpenSSL, not the LibreSSL of macOS', 'openssl version | grep -q ^OpenSSL'],
  script: ['terminals, the README and the tutorial', 'script of util-linux', 'script --version'],
  chromium: ['the page of zkd ui', "Debian's chromium-headless-shell", 'command -v chromium-headless-shell'],
  zsh: ['completion and quoting', 'zsh', 'command -v zsh'],
  shellcheck: ['the shell scripts of zkd', 'ShellCheck', 'command -v shellcheck'],
  // The node borrows the programs in this machine's /usr.
  kubernetes: [
    '--kube',
    "root on Debian or Ubuntu, Kubernetes from bin/setup, an official Node, containerd, and Debian's CNI plugins",
    `${isInstalled('kubernetes')} && test "$(id -u)" = 0 && ls "$PORTABLE_NODE" /usr/bin/containerd /usr/lib/cni/bridge`,
  ],
  solr: ['the steps for Solr', 'Solr from bin/setup, and python3', `${isInstalled('solr')} && command -v python3`],
  // Solr's distribution includes the jars of a broker.
  kafka: [
    'the steps for Kafka',
    'Kafka from bin/setup, a JDK and python3',
    `${isInstalled('solr')} && command -v javac && command -v python3`,
  ],
  actionlint: ['the workflow for GitHub Actions', 'actionlint from bin/setup', isInstalled('actionlint')],
  python: ['lint and types of the Python scripts', 'Ruff and mypy from bin/setup', isInstalled('python')],
} as const;

export type Group = keyof typeof GROUPS;
export const ALL_GROUPS = Object.keys(GROUPS) as Group[];

export function findMissingGroups({ isShortRun = false } = {}): Group[] {
  if (process.env['ZKD_ALL_TESTS'] === '1') return [];
  const downloaded: Group[] = ['kubernetes', 'solr', 'kafka', 'actionlint', 'python', 'portable-node'];
  const skippableForRoot: Group[] = hasChromiumPackage() ? downloaded : ['chromium', ...downloaded];
  const skippable = isRoot && isDebian() ? skippableForRoot : ALL_GROUPS;
  const used = skippable.filter((group) => !isShortRun || SHORT_RUN_GROUPS.includes(group));
  const IMAGES = isShortRun ? SHORT_RUN_IMAGES : ALL_IMAGES;
  const env = { ...process.env, CACHE, COMPOSE, ENGINE_SOCKET, IMAGES, PORTABLE_NODE: findPortableNode() ?? '' };
  return used.filter((group) => spawnSync('sh', ['-c', GROUPS[group][2]], { stdio: 'ignore', env }).status !== 0);
}

export function describeMissing(groups: readonly Group[]): string {
  const lines = groups.map((group) => `  ${group.padEnd(14)}${GROUPS[group][0]}: needs ${GROUPS[group][1]}\n`);
  return lines.length === 0 ? '' : `These groups of tests did not run on this machine:\n${lines.join('')}`;
}
