/**
 * Runs a second engine, from the packages of a Debian release, in a container of the machine's engine. It publishes
 * ports in its own network namespace, so every zkd of the test file is started in that namespace, too.
 */
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { startZkdThrough } from '../zkd.js';

const PODMAN = {
  packages: 'podman,crun,netavark,aardvark-dns,nftables,iptables',
  data: '/var/lib/containers',
  serve: 'exec podman system service --time 0',
};
/** The available engines. The address to listen on is appended to `serve`. */
const ENGINES = {
  'the newest Docker Engine': {
    release: 'sid',
    packages: 'docker.io,iptables',
    data: '/var/lib/docker',
    serve: 'exec dockerd --host',
  },
  'rootless Docker': {
    release: 'sid',
    packages: 'docker.io,iptables,iproute2,passwd,procps,rootlesskit,slirp4netns,uidmap',
    data: '/home/ann',
    serve: [
      'useradd --uid 1500 ann; chown ann /home/ann; chmod 666 /dev/net/tun; ip link set lo up',
      'echo ann:100000:65536 | tee /etc/subuid >/etc/subgid; mkdir /run/ann; chown ann /run/ann',
      'export HOME=/home/ann XDG_RUNTIME_DIR=/run/ann PATH=$PATH:/usr/share/docker.io/contrib; cd',
      'exec setpriv --reuid=1500 --regid=1500 --clear-groups dockerd-rootless.sh --host',
    ].join('; '),
  },
  'the newest podman': { ...PODMAN, release: 'sid' },
  'podman 4.3': { ...PODMAN, release: 'bookworm' },
} as const;

export type EngineKind = keyof typeof ENGINES;
export const ENGINE_KINDS = Object.keys(ENGINES) as EngineKind[];

/** The engine mounts file systems, creates networks, and enters the namespaces of containers of other users. */
const PRIVILEGES = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'].flatMap((capability) => ['--cap-add', capability]),
  ...['seccomp', 'apparmor', 'systempaths'].flatMap((profile) => ['--security-opt', `${profile}=unconfined`]),
  // The cgroups of its containers are nested in its own, and are removed with it.
  ...['--cgroupns', 'private'],
];

/** Returns a script that first remounts the cgroups, which Docker mounts read-only, and then runs the command. */
const script = (command: string): string =>
  `for mount in /sys/fs/cgroup/*/; do mount -o remount,bind,rw $mount; done; ${command}`;

export interface ContainedEngine {
  /** Runs a command in the network namespace in which the engine publishes ports. */
  beside(...command: string[]): Promise<string>;
  close(): Promise<void>;
}

/** Starts the engine with copies of these images. Until it is closed, the docker CLI and zkd use it. */
export async function startContainedEngine(kind: EngineKind, images: readonly string[]): Promise<ContainedEngine> {
  const { packages, data, serve, release } = ENGINES[kind];
  const name = `zkdtest-${process.pid}-engine`;
  const folder = await mkdtemp(join(tmpdir(), `${name}.`));
  // A rootless engine must be able to create its socket here. Other users cannot enter the parent folder.
  const shared = join(folder, 'shared');
  await mkdir(shared);
  await chmod(shared, 0o777);
  const close = async (): Promise<void> => {
    startZkdThrough([]);
    delete process.env['DOCKER_HOST'];
    await execa('docker', ['rm', '--force', '--volumes', name], { reject: false });
    await execa('docker', ['rmi', name], { reject: false });
    await rm(folder, { recursive: true });
  };
  try {
    await execa('apt-get', ['install', '--yes', 'mmdebstrap', 'debian-archive-keyring']);
    await makeRoot(release, join(folder, 'root.tar'), `${packages},mount`, join(folder, 'apt.conf'));
    await execa('docker', ['import', join(folder, 'root.tar'), name]);
    const socket = join(shared, 'engine.sock');
    const mounts = [
      '--network',
      'none',
      '--device',
      '/dev/net/tun',
      '--volume',
      data,
      '--volume',
      `${shared}:${shared}`,
    ];
    const command = [name, 'sh', '-c', script(`${serve} unix://${socket}`)];
    await execa('docker', ['run', '--detach', '--name', name, ...PRIVILEGES, ...mounts, ...command]);
    // The engine's process id would not do: podman's main thread sometimes stays in the namespace of a new container.
    const { stdout: namespace } = await execa('docker', [
      'inspect',
      '--format',
      '{{.NetworkSettings.SandboxKey}}',
      name,
    ]);
    const network = ['nsenter', `--net=${namespace}`];
    await execa('docker', ['save', '--output', join(folder, 'images.tar'), ...images]);
    process.env['DOCKER_HOST'] = `unix://${socket}`;
    startZkdThrough(network);
    const responds = async (): Promise<true | undefined> =>
      (await execa('docker', ['version'], { reject: false })).exitCode === 0 ? true : undefined;
    await retryUntil(responds, { timeoutMs: 30_000, intervalMs: 100 });
    await execa('docker', ['load', '--input', join(folder, 'images.tar')]);
    return {
      beside: async (...words) => (await execa('nsenter', [...network.slice(1), ...words])).stdout,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Installs packages of a Debian release into a tar file, with the mirror and the apt settings of this machine. */
async function makeRoot(release: string, file: string, packages: string, settings: string): Promise<void> {
  const fields = ['indextargets', '--format', '$(REPO_URI)', 'Created-By: Packages', 'Label: Debian'];
  const [mirror = ''] = (await execa('apt-get', fields)).stdout.split('\n');
  await writeFile(settings, (await execa('apt-config', ['dump', 'Acquire'])).stdout);
  const options = ['--quiet', '--mode=root', '--variant=apt', `--include=${packages}`, `--aptopt=${settings}`];
  await execa('mmdebstrap', [...options, release, file, mirror]);
}
