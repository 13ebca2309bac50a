/** The doctor compares the transaction logs of a replaced volume with the live tree. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Facts, ServerFacts } from '../../../../src/operations/doctor/index.js';
import type { LiveTree } from '../../../../src/operations/doctor/project/live-tree.js';
import { findLostZnodes } from '../../../../src/operations/doctor/project/lost-znodes.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { logOf, START_MS, stepsOf } from '../../../support/data-files.js';
import { diagnose, factsWith, HEALTHY, inside, RUNTIME, status } from '../../../support/doctor-facts.js';

const OLD_VOLUME = 'old-logs';
const app = stepsOf(1n);
const OLD_LOG = logOf(1n, [app.create('/orders', 'first'), app.set('/orders', 'second')]);
const CREATION_MS = START_MS + 1000;
const LAST_WRITE_MS = START_MS + 2000;

const SERVER: ServerFacts = {
  ...HEALTHY,
  ...status({ mode: 'standalone' }),
  ...inside({ dataLogDir: '/datalog' }),
  disks: HEALTHY.disks?.map((disk) => ({ ...disk, mountPoint: '/datalog' })),
  runtime: {
    ...RUNTIME,
    anonymousVolumes: ['/datalog'],
    container: {
      image: 'zookeeper',
      startedAtMs: 0,
      finishedAtMs: 0,
      isRestarting: false,
      healthCheckOutput: '',
      volumes: { '/data': 'snapshots', '/datalog': 'new-logs' },
    },
  },
  orphanedLogs: [OLD_VOLUME],
};
const FACTS = factsWith({}, { servers: [SERVER], voters: 1 });

afterEach(() => void vi.useRealTimers());

/** Returns an engine with the container of the server, and with the old log on an unused volume. */
async function createEngine(): Promise<FakeEngine> {
  const engine = new FakeEngine();
  engine.addImage('zookeeper');
  await engine.createContainer({ name: RUNTIME.name, image: 'zookeeper' });
  const mounts = [{ volume: OLD_VOLUME, target: '/datalog' }];
  const earlier = await engine.createContainer({ name: 'earlier', image: 'zookeeper', mounts });
  const owner = { uid: 1000, gid: 1000 };
  await engine.writeFiles(earlier, [
    { path: '/datalog/version-2', mode: 0o755, ...owner },
    { path: '/datalog/version-2/log.1', mode: 0o644, content: OLD_LOG, ...owner },
  ]);
  await engine.removeContainer(earlier);
  // This is the output of the script that lists the data folders of the mounted volumes.
  const listing = ['1 /search/0', '1 /search/0/version-2', '2 /search/0/version-2/log.1'];
  engine.onExec = () => ({ stdout: Buffer.from(listing.join('\n')) });
  return engine;
}

/** Returns the facts for a live tree in which `/orders` was last written at this time. */
async function examineTreeOf(writtenAtMs: number): Promise<Facts> {
  const znodes = new FakeZooKeeper();
  vi.setSystemTime(writtenAtMs);
  znodes.put('/orders');
  vi.useRealTimers();
  const engine = await createEngine();
  const session = await openFakeSession(znodes);
  const live: Partial<LiveTree> = {
    limitMs: 10_000,
    signal: new AbortController().signal,
    queryEngine: (query) => query(engine),
    withSession: (work) => work(session),
  };
  const lostZnodes = await findLostZnodes(FACTS, [], live as LiveTree);
  await session.close();
  return { ...FACTS, lostZnodes };
}

describe('a znode that is in the live tree and in a replaced log', () => {
  it('is named by the doctor if only the log has its last write', async () => {
    const facts = await examineTreeOf(CREATION_MS);
    expect(facts.lostZnodes).toEqual(new Map([[OLD_VOLUME, ['/orders']]]));
    expect(JSON.stringify(diagnose(facts))).toMatch(/missing or outdated: \W*\/orders/);
  });

  it.each([
    ['has that write too', LAST_WRITE_MS],
    ['has a later write', LAST_WRITE_MS + 1],
  ])('is not lost if the tree %s', async (_, writtenAtMs) => {
    const { lostZnodes } = await examineTreeOf(writtenAtMs);
    expect(lostZnodes).toEqual(new Map());
  });
});
