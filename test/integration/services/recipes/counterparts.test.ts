/** zkd reads the holders, order and modes of the locks and elections that real Curator and kazoo programs hold. */
// @module-tag curator
// @module-tag kazoo
import { beforeAll, describe, expect, it } from 'vitest';
import { startMinimumHold } from '../../../../src/services/recipes/index.js';
import type { QueuedNode } from '../../../../src/services/recipes/inspect/contender.js';
import { inspectElection, inspectLock } from '../../../../src/services/recipes/inspect/inspect.js';
import { declareSelf } from '../../../../src/servers/sessions/index.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { startCurator, startKazoo, type Contender, type Acquisition } from '../../../support/clients/contenders.js';
import { createLockPath, useEnsembles, type Cluster } from '../../../support/scenario.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;
let curator: Contender;
let kazoo: Contender;
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  [curator, kazoo] = await Promise.all([startCurator(cluster.connect), startKazoo(cluster.connect)]);
  for (const program of [curator, kazoo]) ensembles.defer(() => program.end());
});

interface Shape {
  readonly recipe: string;
  readonly holders: readonly string[];
  /** The mode, position and number of blockers of each waiter. */
  readonly waiters: readonly string[];
}

const asText = ({ mode, position, waitsFor }: QueuedNode): string => `${mode} ${position} waits for ${waitsFor.length}`;

async function shapeOf(path: string): Promise<Shape> {
  const { state } = await inspectLock(session, path);
  return { recipe: state.recipe, holders: state.holders.map(({ mode }) => mode), waiters: state.waiters.map(asText) };
}

/** Waits until the lock has this shape. */
const expectShape = (path: string, shape: Shape): Promise<void> =>
  expect.poll(() => shapeOf(path).catch(String), { timeout: 15_000 }).toEqual(shape);

async function releaseAll(...takings: readonly Acquisition[]): Promise<void> {
  for (const taking of takings) {
    expect(await taking.had).toBe(true);
    await taking.release();
  }
}

describe.each([
  ['Curator', () => curator, 'curator-mutex', 'curator-read-write'],
  ['kazoo', () => kazoo, 'kazoo-lock', 'kazoo-read-write'],
] as const)('with %s', (name, program, mutex, readWrite) => {
  it('a lock has one holder, and each waiter waits for the one before it', async () => {
    const path = `/${name}/mutex`;
    await createLockPath(cluster, path);
    const first = program().take({ kind: 'mutex', path });
    await expectShape(path, { recipe: mutex, holders: ['exclusive'], waiters: [] });
    const second = program().take({ kind: 'mutex', path });
    await expectShape(path, { recipe: mutex, holders: ['exclusive'], waiters: ['exclusive 1 waits for 1'] });
    const third = program().take({ kind: 'mutex', path });
    await expectShape(path, {
      recipe: mutex,
      holders: ['exclusive'],
      waiters: ['exclusive 1 waits for 1', 'exclusive 2 waits for 1'],
    });
    const { state } = await inspectLock(session, path);
    expect([...state.holders, ...state.waiters].map((one) => one.session)).toEqual(
      [1, 2, 3].map(() => program().session),
    );
    expect(state).toMatchObject({ kind: 'mutex', held: true, capacity: 1, warnings: [] });
    expect(state.waiters[1]?.waitsFor).toEqual([state.waiters[0]?.node]);
    await releaseAll(first, second, third);
    await expect.poll(async () => (await inspectLock(session, path)).state.held).toBe(false);
  });

  it('a lock is acquired as usual in spite of a minimum hold of zkd', async () => {
    const path = `/${name}/minimum-hold`;
    const first = program().take({ kind: 'mutex', path });
    expect(await first.had).toBe(true);
    await startMinimumHold(session, path, declareSelf({}, { atLeastMs: 3_600_000 }), new AbortController().signal);
    const second = program().take({ kind: 'mutex', path });
    await expectShape(path, { recipe: mutex, holders: ['exclusive'], waiters: ['exclusive 1 waits for 1'] });
    await releaseAll(first, second);
  });

  it('readers hold together, a writer waits for all of them, and readers after it wait for the writer', async () => {
    const path = `/${name}/read-write`;
    const takings: Acquisition[] = [];
    const take = (kind: string): void => void takings.push(program().take({ kind, path }));
    take('read');
    await expectShape(path, { recipe: readWrite, holders: ['read'], waiters: [] });
    take('read');
    await expectShape(path, { recipe: readWrite, holders: ['read', 'read'], waiters: [] });
    take('write');
    await expectShape(path, { recipe: readWrite, holders: ['read', 'read'], waiters: ['write 1 waits for 2'] });
    take('read');
    await expectShape(path, {
      recipe: readWrite,
      holders: ['read', 'read'],
      waiters: ['write 1 waits for 2', 'read 2 waits for 1'],
    });
    await releaseAll(...takings);
  });

  it('a semaphore has as many holders as leases, and the next one waits for any of them', async () => {
    const path = `/${name}/semaphore`;
    const recipe = name === 'kazoo' ? 'kazoo-semaphore' : 'curator-semaphore';
    const [one, two] = [1, 2].map(() => program().take({ kind: 'semaphore', path, permits: 2 }));
    if (!one || !two) throw new Error('never');
    expect(await Promise.all([one.had, two.had])).toEqual([true, true]);
    await expectShape(path, { recipe, holders: ['lease', 'lease'], waiters: [] });
    const three = program().take({ kind: 'semaphore', path, permits: 2 });
    await expectShape(path, { recipe, holders: ['lease', 'lease'], waiters: ['lease 1 waits for 2'] });
    const { state } = await inspectLock(session, path);
    // Curator does not store the capacity.
    expect(state.capacity).toBe(name === 'kazoo' ? 2 : null);
    await releaseAll(one, three, two);
  });

  it('a semaphore is never free while it passes from one waiter to the next', async () => {
    const path = `/${name}/busy-semaphore`;
    const take = (): Acquisition => program().take({ kind: 'semaphore', path, permits: 1 });
    const first = take();
    expect(await first.had).toBe(true);
    const waiters = Array.from({ length: 20 }, take);
    const countWaiters = async (): Promise<number> => (await shapeOf(path)).waiters.length;
    await expect.poll(countWaiters, { timeout: 15_000 }).toBe(waiters.length);
    const last = take();
    await expect.poll(countWaiters, { timeout: 15_000 }).toBe(waiters.length + 1);
    const releases = Promise.all([first, ...waiters].map((taking) => releaseAll(taking)));
    const lastTurn = last.had.then(() => 'reached');
    while ((await Promise.race([lastTurn, Promise.resolve('pending')])) === 'pending')
      expect((await inspectLock(session, path)).state.held).toBe(true);
    await releases;
    await last.release();
  });

  it.each(name === 'kazoo' ? ['election'] : ['latch', 'selector'])(
    '%s: one leads, the others are candidates in their order',
    async (kind) => {
      const path = `/${name}/${kind}`;
      const recipe = `${name.toLowerCase()}-${kind}`;
      const shape = async () => {
        const { state } = await inspectElection(session, path);
        return {
          recipe: state.recipe,
          leader: state.leader?.data,
          candidates: state.candidates.map(({ data, position }) => `${data} ${position}`),
        };
      };
      const takings: Acquisition[] = [];
      for (let count = 0; count < 3; count += 1) {
        takings.push(program().take({ kind, path }));
        const [leader, ...candidates] = takings.map(({ number }) => `${kind}-${number}`);
        const expected = { recipe, leader, candidates: candidates.map((data, index) => `${data} ${index + 1}`) };
        await expect.poll(() => shape().catch(String), { timeout: 15_000 }).toEqual(expected);
      }
      const { state } = await inspectElection(session, path);
      expect(state.leader).toMatchObject({ session: program().session, mode: 'leader', position: 0, waitsFor: [] });
      await releaseAll(...takings);
    },
  );
});

it('a kazoo semaphore on a znode that existed before has holders and waiters, but no known capacity', async () => {
  const path = '/existing-semaphore';
  await session.create(path, Buffer.alloc(0));
  const take = (): Acquisition => kazoo.take({ kind: 'semaphore', path, permits: 2 });
  const holders = [take(), take()];
  expect(await Promise.all(holders.map(({ had }) => had))).toEqual([true, true]);
  const waiter = take();
  const recipe = 'kazoo-semaphore';
  await expectShape(path, { recipe, holders: ['lease', 'lease'], waiters: ['lease 1 waits for 2'] });
  expect((await inspectLock(session, path)).state.capacity).toBeNull();
  await releaseAll(...holders, waiter);
});

describe('with recipes that only Curator has', () => {
  it('a mutex of leases is a semaphore with one holder', async () => {
    const path = '/Curator/semaphore-mutex';
    const first = curator.take({ kind: 'semaphore-mutex', path });
    expect(await first.had).toBe(true);
    const second = curator.take({ kind: 'semaphore-mutex', path });
    await expectShape(path, { recipe: 'curator-semaphore', holders: ['lease'], waiters: ['lease 1 waits for 1'] });
    await releaseAll(first, second);
  });

  it('a writer that has become a reader as well has a warning, because znodes do not distinguish threads', async () => {
    const path = '/Curator/downgrade';
    const write = curator.take({ kind: 'write', path });
    const read = curator.take({ kind: 'read', path, after: write });
    expect(await read.had).toBe(true);
    const { state } = await inspectLock(session, path);
    expect(state.holders.map(({ mode }) => mode)).toEqual(['write']);
    expect(state.waiters.map(asText)).toEqual(['read 1 waits for 1']);
    expect(state.warnings).toEqual([
      `"${state.waiters[0]?.node.split('/').at(-1)}" is a reader in the same session as the writer: it also holds the lock if both are in the same thread`,
    ]);
    await write.release();
    await expectShape(path, { recipe: 'curator-read-write', holders: ['read'], waiters: [] });
    await read.release();
  });
});

it('a kazoo lock and a Curator lock in one path are listed separately, the older one first, with a warning', async () => {
  const path = '/mixed';
  const first = kazoo.take({ kind: 'mutex', path });
  await first.had;
  const second = curator.take({ kind: 'mutex', path });
  // The recipes ignore each other, so both hold the lock.
  await expectShape(path, { recipe: 'kazoo-lock', holders: ['exclusive'], waiters: [] });
  const other = async () =>
    (await inspectLock(session, path)).others.map(({ recipe, holders }) => `${recipe} ${holders.length}`);
  await expect.poll(other, { timeout: 15_000 }).toEqual(['curator-mutex 1']);
  expect((await inspectLock(session, path)).state.warnings).toEqual([
    'The path also has contenders of another recipe (1 of curator-mutex): they and the contenders of kazoo-lock ignore each other',
  ]);
  await releaseAll(first, second);
});
