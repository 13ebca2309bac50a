/** The drill on real servers, with a writer on each. ZKD_DRILL_MINUTES sets its length, ZKD_SEED its first round. */
import { createReadStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { it, onTestFinished, vi } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../src/zookeeper/index.js';
import { useFolder } from '../support/worlds/backup-world.js';
import { changeFiles, damage, DAMAGE } from '../support/damage.js';
import { drill, type Disaster, type DrillEnvironment } from '../support/scenarios/drill.js';
import { Audit } from '../support/scenarios/drill-audits.js';
import { Lock, SESSION_TIMEOUT_MS } from '../support/scenarios/drill-lock.js';
import { WRITE_PATTERN, writeName, writesIn } from '../support/scenarios/drill-recovery.js';
import { seedsOfSoakRun } from '../support/scenarios/drill-rounds.js';
import { addressOf, cutOff } from '../support/machines/network-cut.js';
import {
  docker,
  IMAGE,
  run,
  up,
  useEnsembles,
  WITHOUT_SYNC,
  type Member,
  type StatusDocument,
} from '../support/scenario.js';

const ensembles = useEnsembles();
const fileOf = useFolder();
const acknowledged = new Set<string>();
let highestZxid = 0n;
/** Addresses of the members, each of which has a writer unless the ensemble is idle. */
let addresses: readonly string[] = [];
let isIdle = false;
const writers = new Map<string, Promise<void>>();
let count = 0;

async function through<T>(address: string, work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
  const session = await openSession({ servers: parseConnectString(address).servers, timeoutMs: 5000 });
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

async function write(session: ZooKeeperSession): Promise<void> {
  count += 1;
  const znode = writeName(count);
  const zxid = BigInt((await session.createWithStat(`/${znode}`, Buffer.alloc(0))).czxid);
  acknowledged.add(znode);
  if (zxid > highestZxid) highestZxid = zxid;
}

async function keepWriting(address: string): Promise<void> {
  const isActive = (): boolean => !isIdle && addresses.includes(address);
  while (isActive())
    await through(address, async (session) => {
      while (isActive()) await Promise.all([write(session), sleep(150)]);
    }).catch(() => sleep(300));
  writers.delete(address);
}

function startWriters(): void {
  isIdle = false;
  for (const address of addresses) if (!writers.has(address)) writers.set(address, keepWriting(address));
}

async function stopWriters(): Promise<void> {
  isIdle = true;
  await Promise.all(writers.values());
}

/** Returns the znodes in a backup. It reads in parts, because a string cannot hold a large backup. */
async function znodesIn(backup: string): Promise<string[]> {
  const found = new Set<string>();
  let text = '';
  for await (const part of createReadStream(backup).pipe(createGunzip({ chunkSize: 1024 ** 2 }))) {
    text = text.slice(-20) + (part as Buffer).toString('latin1');
    for (const znode of writesIn(text)) found.add(znode);
  }
  return [...found];
}

async function searchVolumes(volumes: readonly string[]): Promise<(string[] | undefined)[]> {
  // The engine would create a volume that does not exist.
  const all = (await docker('volume', 'ls', '--quiet')).split('\n');
  const existing = volumes.filter((volume) => all.includes(volume));
  const mounts = existing.flatMap((volume) => ['--volume', `${volume}:/volumes/${volume}:ro`]);
  const shell = ['--rm', '--network', 'none', '--user', '0', '--env', 'LC_ALL=C', '--entrypoint', 'bash'];
  const script = `for v; do echo $(grep -raohE '${WRITE_PATTERN}' /volumes/$v | sort -u); done`;
  const lines = (await docker('run', ...shell, ...mounts, IMAGE, '-c', script, 'search', ...existing)).split('\n');
  return volumes.map((volume) =>
    existing.includes(volume) ? writesIn(lines[existing.indexOf(volume)] ?? '') : undefined,
  );
}

/** Runs `work` in a session with any member that responds. */
function inSession<T>(work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
  return through(addresses.join(), work);
}

/** Writes more than the 500 transactions that a leader keeps in memory for its followers. */
async function writeMuch(): Promise<void> {
  await inSession((session) => Promise.all(Array.from({ length: 1500 }, () => session.set('/', Buffer.from('busy')))));
}

/** Restarts all members at the same zxid, so that the one with the highest id leads although it lost old writes. */
async function divergeLeader(leader: Member, all: readonly Member[]): Promise<void> {
  await stopWriters();
  await sleep(300);
  const others = all.filter(({ id }) => id !== leader.id).map(({ container }) => container);
  await docker('stop', '--time', '0', leader.container, ...others);
  await damage(DAMAGE.middle, leader.container);
  await docker('start', ...others);
  await waitForQuorum();
  startWriters();
}

const DISASTER_SCRIPTS: Readonly<Record<Disaster, string>> = {
  'wipe-all': DAMAGE.logs,
  outdate: DAMAGE.logs,
  revert: DAMAGE.logs,
  'revert-idle': DAMAGE.logs,
  'revert-all': DAMAGE.logs,
  unsnap: DAMAGE.noSnapshots,
  'unsnap-all': DAMAGE.noSnapshots,
  corrupt: DAMAGE.lastLog,
  'corrupt-all': DAMAGE.lastLog,
  erase: DAMAGE.emptied,
};

async function injectDisaster(
  name: string,
  disaster: Disaster,
  victims: readonly Member[],
  spared: Member | undefined,
): Promise<void> {
  const containers = victims.map(({ container }) => container);
  const others = spared ? [spared.container] : [];
  if (disaster === 'outdate') {
    await docker('stop', '--time', '0', ...others);
    await waitForQuorum();
    // On a busy machine, the last of these writes time out.
    await writeMuch().catch(() => undefined);
    await sleep(2000);
  }
  // zkd can only notice the loss of writes that were made before it last saw the ensemble.
  await stopWriters();
  await run(['cluster', disaster === 'wipe-all' ? 'stop' : 'status', name]);
  await docker('stop', '--time', '0', ...containers, ...others);
  await changeFiles(DISASTER_SCRIPTS[disaster], ...containers);
  if (disaster.startsWith('revert')) {
    await docker('start', ...containers);
    await waitForQuorum();
  }
  if (disaster !== 'revert-idle') startWriters();
}

const waitForQuorum = (): Promise<void> =>
  vi.waitFor(() => inSession((session) => session.sync('/')), { timeout: 60_000 });

function realEnvironment(name: string, lock: Lock): DrillEnvironment {
  const cuts: (() => Promise<unknown>)[] = [];
  const backupFile = fileOf('drill.tar.gz');
  const childrenOf = async (session: ZooKeeperSession): Promise<readonly string[]> =>
    (await session.children('/')).children;

  async function partition({ container, id }: Member, all: readonly Member[]): Promise<void> {
    const others = all.filter((other) => other.id !== id).map((other) => other.container);
    const cut = async (from: string, to: readonly string[]) =>
      cuts.push(await cutOff(from, ...(await Promise.all(to.map(addressOf))).filter(Boolean)));
    await Promise.allSettled([cut(container, others), ...others.map((other) => cut(other, [container]))]);
  }

  return {
    name,
    acknowledged,
    backupFile,
    lock,
    searchVolumes,
    async consumeBackup(file) {
      const znodes = await znodesIn(file);
      await rm(file);
      return znodes;
    },
    async zkd(verb, ...args) {
      const mayFail = ['up', 'restart', 'start', 'wait'].includes(verb) && !args.includes('--accept-data-loss');
      const timeout = mayFail ? ['--timeout', '15s'] : [];
      const result = await run(['cluster', verb, ...args, ...timeout]);
      if (verb !== 'status') return result;
      const { cluster, healthy } = result.document as StatusDocument;
      addresses = cluster.members.map(({ address }) => address);
      if (healthy || !isIdle) startWriters();
      return result;
    },
    async injectFault(fault, member, all) {
      const { container, id } = member;
      // These fail if an earlier fault has stopped the container, or broken the quorum.
      const ignore = (): undefined => undefined;
      switch (fault) {
        case 'kill':
        case 'pause':
          return docker(fault, container).then(ignore, ignore);
        case 'stall':
          cuts.push(() => docker('kill', '--signal', 'CONT', container).catch(ignore));
          return docker('kill', '--signal', 'STOP', container).then(ignore, ignore);
        case 'throttle':
          cuts.push(() => docker('update', '--cpu-quota', '-1', container).catch(ignore));
          await docker('update', '--cpu-quota', '2000', container);
          return;
        case 'lag':
          await docker('kill', container).catch(ignore);
          return writeMuch().catch(ignore);
        case 'partition':
          return partition(member, all);
        case 'unlink':
          return changeFiles(DAMAGE.logs, container);
        case 'unlink-all':
          return changeFiles(DAMAGE.logs, ...all.map((other) => other.container));
        case 'diverge':
          return divergeLeader(member, all);
        case 'damage':
          return damage([DAMAGE.log, DAMAGE.snapshots, DAMAGE.epoch][id % 3] ?? '', container);
        default:
          return damage(fault === 'gap' ? DAMAGE.gap : DAMAGE.emptied, container);
      }
    },
    injectDisaster: (...args) => injectDisaster(name, ...args),
    async heal() {
      for (const undo of cuts.splice(0)) await undo();
    },
    pass: () => sleep(2000),
    writeAndRead: ({ address }) =>
      through(address, async (session) => {
        await write(session);
        return childrenOf(session);
      }),
    read: ({ address }) => through(address, childrenOf).catch(() => undefined),
    async backUp() {
      const file = fileOf('next.tar.gz');
      if ((await run(['cluster', 'backup', file, '--cluster', name])).exitCode !== 0) return undefined;
      await rename(file, backupFile);
      return znodesIn(backupFile);
    },
    audit: (seed) => new Audit({ name, acknowledged, inSession, znodesIn, fileOf }, `/jobs-${seed}`, seed % 4 === 0),
  };
}

it('no mix of faults and commands makes zkd report a false state or lose a write', async () => {
  const lock = new Lock({ addresses: () => addresses, highestZxid: () => highestZxid });
  const environment = realEnvironment(ensembles.name(), lock);
  // Frequent snapshots and small logs simulate an ensemble that has run for a long time.
  const files = ['snapCount=1000', 'preAllocSize=512', 'autopurge.snapRetainCount=30'].flatMap((setting) => [
    '--set',
    setting,
  ]);
  await up(
    environment.name,
    '--image',
    IMAGE,
    '--client-port',
    'auto',
    '--tick-time',
    '500ms',
    ...WITHOUT_SYNC,
    ...files,
    '--set',
    `maxSessionTimeout=${SESSION_TIMEOUT_MS}`,
  );
  await environment.zkd('status', environment.name);
  onTestFinished(async () => {
    lock.stop();
    await stopWriters();
  });
  const allRecoveries: string[] = [];
  for (const seed of seedsOfSoakRun()) {
    const heading = `Round ${seed}, after ${acknowledged.size} writes`;
    const { transcript, recoveries } = await drill(environment, seed);
    process.stderr.write(`${[heading, ...transcript].join('\n')}\n`);
    allRecoveries.push(...recoveries);
  }
  for (const kind of new Set(allRecoveries))
    process.stderr.write(`Recoveries with ${kind}: ${allRecoveries.filter((other) => other === kind).length}\n`);
});
