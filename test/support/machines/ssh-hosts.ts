/**
 * Hosts for `--exec-via`: containers on an internal network, each with the real sshd and a member of ZooKeeper. They
 * borrow the programs in this machine's /usr, including Java.
 */
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { retryWhile } from '../../../src/runtime/async/retry-until.js';
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import { makeSshKeys, sshdSettings, sshSettings } from './sshd.js';

const DATA_FOLDER = '/var/lib/zookeeper';
const LOG_FOLDER = '/var/log/zookeeper';
const CLIENT_PORT = 2181;

/** bash stays process 1, so that it reaps a stopped server. */
const BOOT = `set -e
echo sshd:x:990:65534::/run/sshd:/usr/sbin/nologin >>/etc/passwd
echo guest:x:1500:65534::/tmp:/bin/sh >>/etc/passwd
echo operator1:x:1501:65534::/tmp:/bin/sh >>/etc/passwd
install --mode=440 <(echo 'operator1 ALL=(ALL) NOPASSWD: ALL') /etc/sudoers
install -D --mode=644 <(printf '%s required pam_permit.so\\n' auth account session) /etc/pam.d/sudo
install --directory /run/sshd
install --directory --owner=zookeeper --mode=700 /home/zookeeper ${DATA_FOLDER} ${LOG_FOLDER}
/usr/sbin/sshd -D -e -f /ssh/sshd_config &
wait`;

export interface SshHost {
  readonly container: string;
  /** The IP address, which is also the host's name for ssh. */
  readonly address: string;
  /** Starts the server again after `stopServer`, without waiting for it. */
  startServer(): Promise<void>;
  stopServer(): Promise<void>;
}

export interface SshHosts {
  readonly hosts: readonly SshHost[];
  readonly connect: string;
  /** The value of `--exec-via` that logs in as `zookeeper`, the user of the servers. */
  readonly execVia: string;
  /** The same for a login as another user, who then runs `sudo -n -u zookeeper`. */
  readonly execViaSudo: string;
  /** The same for a user who may not read the servers' files. */
  readonly execViaGuest: string;
  readonly dataFolder: string;
  /** The folder into which `zkServer.sh start` redirects the server's log. */
  readonly logFolder: string;
  /** Waits for the servers of these hosts, by default the original ones. */
  waitUntilServing(hosts?: readonly SshHost[]): Promise<void>;
  /** Starts another host, whose server is neither configured nor started. */
  addHost(): Promise<SshHost>;
  /** Writes zoo.cfg and myid on these hosts, which are the members in the order of their ids. */
  configure(members: readonly SshHost[]): Promise<void>;
}

export interface SshHostsOptions {
  readonly size?: number;
  /** Additional lines of zoo.cfg. */
  readonly config?: readonly string[];
  /** Whether a host may mount its own cgroups, from which journald gets the unit of a process. */
  readonly canMount?: boolean;
}

/** Starts hosts that are removed with the ensembles of the test file. Their tests belong to `sshd` and `root`. */
export async function startSshHosts(
  { name, defer }: Pick<Ensembles, 'name' | 'defer'>,
  { size = 3, config = [], canMount = false }: SshHostsOptions = {},
): Promise<SshHosts> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-ssh-hosts-'));
  defer(async () => rmSync(folder, { recursive: true, force: true }));
  writeSshFiles(folder);

  const network = `${name()}-hosts`;
  await docker('network', 'create', '--internal', network);
  defer(() => docker('network', 'rm', network));
  const containers = Array.from({ length: size }, (_, index) => `${network}-${index + 1}`);
  defer(() => docker('rm', '--force', '--volumes', ...containers));
  const hosts = await Promise.all(containers.map((container) => startHost(container, network, folder, canMount)));

  const ssh = `ssh -F ${join(folder, 'config')}`;
  const configure = async (members: readonly SshHost[]): Promise<void> => {
    const zooCfg = renderZooCfg(members, config);
    await Promise.all(members.map((host, index) => installServer(host, { id: index + 1, zooCfg, folder })));
  };
  await configure(hosts);
  await Promise.all(hosts.map((host) => host.startServer()));
  const waitUntilServing = async (members: readonly SshHost[] = hosts): Promise<void> => {
    for (const host of members) await retry(() => checkServing(host));
  };
  await waitUntilServing();
  return {
    hosts,
    connect: hosts.map(({ address }) => `${address}:${CLIENT_PORT}`).join(','),
    execVia: `${ssh} %h`,
    execViaSudo: `${ssh} operator1@%h sudo -n -u zookeeper`,
    execViaGuest: `${ssh} guest@%h`,
    dataFolder: DATA_FOLDER,
    logFolder: LOG_FOLDER,
    waitUntilServing,
    configure,
    addHost() {
      const container = `${network}-${containers.length + 1}`;
      containers.push(container);
      return startHost(container, network, folder, canMount);
    },
  };
}

const retry = <T>(work: () => Promise<T>): Promise<T> =>
  retryWhile(() => true, work, { timeoutMs: 60_000, intervalMs: 200 });

function writeSshFiles(folder: string): void {
  const hostKey = makeSshKeys(folder);
  writeFileSync(join(folder, 'known_hosts'), `* ${hostKey}\n`);
  writeFileSync(join(folder, 'sshd_config'), `${sshdSettings('/ssh').join('\n')}\n`);
  writeFileSync(join(folder, 'config'), `${[...sshSettings(folder), 'User zookeeper'].join('\n')}\n`);
  // sshd reads authorized_keys as the user who logs in.
  chmodSync(folder, 0o711);
  chmodSync(join(folder, 'authorized_keys'), 0o644);
}

async function startHost(container: string, network: string, folder: string, canMount: boolean): Promise<SshHost> {
  const javaSettings = readdirSync('/etc').filter((entry) => entry.startsWith('java-'));
  const borrowed = ['/usr', '/etc/alternatives', ...javaSettings.map((entry) => `/etc/${entry}`)];
  const options = [
    `--name=${container}`,
    `--network=${network}`,
    ...borrowed.map((path) => `--volume=${path}:${path}:ro`),
    `--volume=${folder}:/ssh:ro`,
    `--env=ZOO_LOG_DIR=${LOG_FOLDER}`,
    '--env=USER=zookeeper',
    '--env=ZK_SERVER_HEAP=128',
    '--env=SERVER_JVMFLAGS=-XX:+UseSerialGC -XX:TieredStopAtLevel=1',
    '--env=JMXDISABLE=true',
    ...(canMount ? ['--cap-add=SYS_ADMIN', '--security-opt=apparmor=unconfined', '--cgroupns=private'] : []),
    '--entrypoint=bash',
  ];
  await docker('run', '--detach', ...options, IMAGE, '-c', BOOT);
  const address = await docker(
    'inspect',
    '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}',
    container,
  );
  const control = async (action: string): Promise<void> => {
    await docker('exec', '--user=zookeeper', container, 'zkServer.sh', action);
  };
  return { container, address, startServer: () => control('start'), stopServer: () => control('stop') };
}

function renderZooCfg(hosts: readonly SshHost[], extraLines: readonly string[]): string {
  const servers = hosts.map(({ address }, index) => `server.${index + 1}=${address}:2888:3888`);
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${DATA_FOLDER}`,
    `clientPort=${CLIENT_PORT}`,
    'admin.enableServer=false',
    ...(hosts.length > 1 ? servers : []),
    ...extraLines,
  ];
  return `${lines.join('\n')}\n`;
}

/** Writes the server's files through ssh, which also shows that sshd is ready. */
async function installServer(
  host: SshHost,
  { id, zooCfg, folder }: { readonly id: number; readonly zooCfg: string; readonly folder: string },
): Promise<void> {
  const script = `cat >/conf/zoo.cfg && echo ${id} >${DATA_FOLDER}/myid`;
  await retry(() => execa('ssh', ['-F', join(folder, 'config'), host.address, script], { input: zooCfg }));
}

async function checkServing({ container }: SshHost): Promise<void> {
  const probe = `exec 3<>/dev/tcp/localhost/${CLIENT_PORT}; printf srvr >&3; timeout 5 grep ^Mode: <&3`;
  await docker('exec', container, 'bash', '-c', probe);
}
