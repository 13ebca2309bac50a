/** The incidents whose advice is tested. Each starts with healthy servers that have acknowledged writes. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { openSession, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { docker, IMAGE } from '../../scenario.js';
import { containersOf, POLLING, socketOf, waitForLeader } from '../ledger/servers.js';
import { addFirewallRule } from './firewall.js';
import { inspect, readAddress, type Project, type Service } from './project.js';

export interface Incident {
  readonly title: string;
  readonly size: 1 | 3;
  /** What the first conclusion must name. */
  readonly cause: RegExp;
  /** Whether a quorum serves after the fault, and must keep serving during a single round of advice. */
  readonly staysAvailable?: true;
  /** Changes the definition of a server before its first start. */
  define?(service: Service): unknown;
  /** Causes the fault. `victim` is the first server. */
  strike(victim: Service, project: Project, writeLedger: () => Promise<void>): Promise<unknown>;
  /** What the summary of the first conclusion must match. */
  readonly summary?: RegExp;
  /** Stands in for a person who repairs a fault for which zkd has no steps. Its evidence then counts as a cause. */
  repair?(victim: Service, project: Project): Promise<void>;
  /** Repeats what has caused the fault, which the recreated server must now withstand. */
  repeat?(victim: Service): Promise<void>;
  /** Returns the doctor's flags, if it needs other ones than the published addresses. */
  target?(victim: Service): Promise<string[]>;
}

/** The engine records the creation of a volume in whole seconds, and the doctor allows for rounding. */
export const MIN_VOLUME_AGE_MS = 2000;

export const waitForLog = ({ container }: Service, text: string): Promise<unknown> =>
  vi.waitUntil(async () => (await docker('logs', container)).includes(text), { ...POLLING, interval: 500 });

export const waitForExit = ({ container }: Service): Promise<unknown> => docker('wait', container);

/** Runs a script as root on the volumes of a server. */
export const changeFiles = ({ container }: Service, script: string): Promise<unknown> =>
  docker('run', '--rm', '--network', 'none', '--volumes-from', container, '--entrypoint', 'sh', IMAGE, '-c', script);

async function withSession(service: Service, work: (session: ZooKeeperSession) => Promise<void>): Promise<void> {
  const session = await openSession({ servers: [socketOf(service)], sessionTimeoutMs: 8000, timeoutMs: 10_000 });
  try {
    await work(session);
  } finally {
    await session.close();
  }
}

/** Fills the transaction logs, while the tree stays small. */
const rewriteForever = (service: Service): Promise<void> =>
  withSession(service, async (session) => {
    await session.create('/busy', Buffer.alloc(0));
    for (;;) await session.set('/busy', Buffer.alloc(100_000, 1));
  });

/** Creates more data than the small heap and the low memory limit allow. */
const addLoad = (service: Service): Promise<void> =>
  withSession(service, async (session) => {
    for (let count = 0; count < 100; count += 1)
      await session.create('/large-', Buffer.alloc(500_000, 1), { mode: 'persistent-sequential' });
  });

/** Creates a volume that is just large enough for the doctor to accept its free space after a purge. */
async function createSmallDisk(volume: string): Promise<void> {
  await docker('volume', 'create', '--opt=type=tmpfs', '--opt=device=tmpfs', '--opt=o=size=192m', volume);
  // A tmpfs loses its files when no container has it mounted.
  await docker(
    ...['run', '--detach', '--name', `${volume}-holder`, '--network', 'none', '--volume', `${volume}:/disk`],
    ...['--entrypoint', 'sleep', IMAGE, 'infinity'],
  );
}

const overload = (service: Service): Promise<void> =>
  expect(addLoad(service)).rejects.toMatchObject({ name: 'ZkdError' });

async function replaceAnonymousVolumes(project: Project): Promise<void> {
  await sleep(MIN_VOLUME_AGE_MS);
  await project.recreate();
  await waitForLeader(project.services);
}

const ORPHANED_LOGS = {
  cause: /\/datalog was replaced by a new anonymous volume/,
  define: ({ mounts }: Service) => mounts.delete('/datalog'),
  strike: (_: Service, project: Project) => replaceAnonymousVolumes(project),
};

const LATER_SNAPSHOT = {
  ...ORPHANED_LOGS,
  async strike(_: Service, project: Project, writeLedger: () => Promise<void>) {
    // Only the new containers write a snapshot after a few transactions.
    for (const { env } of project.services) env['ZOO_CFG_EXTRA'] = 'preAllocSize=64 snapCount=8';
    await replaceAnonymousVolumes(project);
    await writeLedger();
  },
};

const MISTYPED_MOUNT = {
  cause: ORPHANED_LOGS.cause,
  async strike(_: Service, project: Project) {
    for (const { mounts } of project.services) {
      mounts.set('/datalogs', mounts.get('/datalog') ?? '');
      mounts.delete('/datalog');
    }
    await replaceAnonymousVolumes(project);
  },
};

export const INCIDENTS: readonly Incident[] = [
  { ...MISTYPED_MOUNT, title: 'the logs of a standalone server at a mistyped mount point', size: 1 },
  { ...MISTYPED_MOUNT, title: 'the logs of all members at a mistyped mount point', size: 3 },
  { ...ORPHANED_LOGS, title: 'the logs of a standalone server on an orphaned volume', size: 1 },
  { ...ORPHANED_LOGS, title: 'the logs of all members on orphaned volumes', size: 3, staysAvailable: true },
  {
    ...ORPHANED_LOGS,
    title: 'the orphaned logs of a server that was recreated twice',
    size: 1,
    async strike(_, project, writeLedger) {
      await replaceAnonymousVolumes(project);
      await writeLedger();
      await replaceAnonymousVolumes(project);
    },
  },
  { ...LATER_SNAPSHOT, title: 'the orphaned logs of a standalone server that has a later snapshot', size: 1 },
  { ...LATER_SNAPSHOT, title: 'the orphaned logs of members that have later snapshots', size: 3 },
  {
    title: 'one volume at both /data and /datalog',
    size: 1,
    cause: /\/data and \/datalog are both the volume/,
    define: ({ mounts }) => mounts.set('/datalog', String(mounts.get('/data'))),
    async strike(victim, project) {
      await project.recreate();
      await waitForExit(victim);
    },
  },
  {
    title: 'a mounted zoo.cfg with a wrong dataDir',
    size: 1,
    cause: /dataDir=\/var\/lib\/zk, which is on no volume/,
    async strike(victim, project) {
      const file = join(project.folder, 'zoo.cfg');
      await writeFile(file, 'dataDir=/var/lib/zk\nclientPort=2181\npreAllocSize=64\n', { mode: 0o644 });
      victim.mounts.set('/conf/zoo.cfg', file);
      await project.recreate();
      await waitForExit(victim);
    },
  },
  {
    title: 'a firewall in front of a server on a host',
    size: 1,
    cause: /firewall/,
    strike: (victim) => addFirewallRule(victim, '2181', 'REJECT'),
    target: async (victim) => [
      ...['--connect', `${await readAddress(victim)}:2181`],
      ...['--exec-via', `docker exec -i ${victim.container}`],
    ],
  },
  {
    title: 'a disk that is full of old logs',
    size: 1,
    cause: /no space left/,
    async define(service) {
      service.env['ZOO_CFG_EXTRA'] = 'forceSync=no preAllocSize=64 snapCount=100';
      service.env['ZK_SERVER_HEAP'] = '160';
      await createSmallDisk(String(service.mounts.get('/datalog')));
    },
    async strike(victim) {
      await expect(rewriteForever(victim)).rejects.toMatchObject({ name: 'ZkdError' });
      await waitForExit(victim);
    },
  },
  {
    title: 'a stopped majority',
    size: 3,
    cause: /were stopped/,
    strike: (_, { services }) => docker('stop', ...containersOf(services.slice(1))),
  },
  { title: 'a killed server', size: 1, cause: /was killed/, strike: ({ container }) => docker('kill', container) },
  { title: 'a paused server', size: 1, cause: /was paused/, strike: ({ container }) => docker('pause', container) },
  {
    title: 'a suspended process',
    size: 1,
    cause: /is suspended/,
    strike: ({ container }) => docker('kill', '--signal', 'STOP', container),
  },
  {
    title: 'a member that was disconnected from the network',
    size: 3,
    cause: /not connected to the network/,
    async strike({ container }, { name, services }) {
      await docker('network', 'disconnect', name, container);
      await waitForLeader(services.slice(1));
    },
  },
  {
    title: "a member with another member's myid",
    size: 3,
    cause: /its myid is 2/,
    staysAvailable: true,
    async strike(victim, project) {
      await changeFiles(victim, 'rm /data/myid');
      victim.env['ZOO_MY_ID'] = '2';
      await project.recreate([victim]);
      await waitForLog(victim, 'Exception while listening');
      // The server gives up after three attempts, and the advice depends on whether it still runs.
      await docker('wait', victim.container);
      await waitForLeader(project.services.slice(1));
    },
  },
  {
    title: 'members whose own lines are on loopback',
    size: 3,
    cause: /its own server\.N line has localhost/,
    async strike(_, project) {
      for (const { env, container } of project.services)
        env['ZOO_SERVERS'] = String(env['ZOO_SERVERS']).replace(container, 'localhost');
      await project.recreate();
      for (const service of project.services) await waitForLog(service, 'Cannot open channel');
    },
  },
  {
    title: 'data that belongs to another user',
    size: 1,
    cause: /permission denied/,
    async strike(victim, project) {
      // The image hands the data over only if it starts as root.
      victim.flags.set('--user', 'zookeeper');
      await project.down();
      await docker(
        ...['run', '--rm', '--network', 'none', '--entrypoint', 'chown'],
        ...[...victim.mounts].flatMap(([mountPoint, volume]) => ['--volume', `${volume}:${mountPoint}`]),
        ...[IMAGE, '-R', 'root:root', ...victim.mounts.keys()],
      );
      await project.up();
      await waitForExit(victim);
    },
  },
  {
    title: 'a kill at the memory limit',
    size: 1,
    cause: /killed at its memory limit/,
    define({ env, flags }) {
      env['ZK_SERVER_HEAP'] = '400';
      flags.set('--memory', '128m');
    },
    async strike(victim) {
      await overload(victim);
      expect(await inspect(victim, '{{.State.OOMKilled}}')).toBe('true');
    },
    repeat: addLoad,
  },
  {
    title: 'a full heap, with the data on anonymous volumes',
    size: 1,
    cause: /heap is too small/,
    define({ env, mounts }) {
      env['ZK_SERVER_HEAP'] = '32';
      mounts.clear();
    },
    strike: overload,
    repeat: addLoad,
  },
];
