/** After a write error, zkd verifies the checksums of a member's files. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { formatLog } from '../../../../src/zookeeper/files/transaction-log.js';
import { simulateListings } from '../../../fakes/fake-listing.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { failureOf } from '../../../support/failure-of.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { readStatus } from '../../../../src/cluster/index.js';
import type { Member } from '../../../../src/servers/health/index.js';

useFakeHostPorts();
useQuickTime();

const LOG = '/datalog/version-2/log.100000001';
const INTACT = formatLog(
  [1n, 2n, 3n].map((count) => ({ session: 1n, zxid: 0x100000000n + count, timeMs: 0, type: 14 })),
);
const TORN = INTACT.subarray(0, -20);
const APPENDED = Buffer.concat([TORN, INTACT.subarray(16)]);

function putLog({ engine }: World, id: number, content: Buffer): void {
  engine.container(`zkd-zk-${id}`).files.put({ path: LOG, content, mode: 0o644, uid: 1000, gid: 1000 });
}

/** Creates an ensemble in which these members have logged a write error, followed by many other lines. */
async function afterWriteError(ids: readonly number[], log: Buffer | undefined): Promise<World> {
  const world = createWorld();
  simulateListings(world.engine);
  await world.up();
  await sleep(2000);
  for (const id of ids) {
    if (log) putLog(world, id, log);
    world.engine.log(`zkd-zk-${id}`, 'java.io.IOException: No space left on device');
    for (let count = 0; count < 600; count += 1) world.engine.log(`zkd-zk-${id}`, 'Notification');
  }
  await sleep(5000);
  return world;
}

const unhealthyIds = async ({ engine, zooKeeper }: World): Promise<number[]> =>
  (await readStatus(engine, 'zk', zooKeeper.probe)).causes.map(({ member }) => member);

describe('a log with records behind a torn one', () => {
  it('makes up rebuild the member', async () => {
    const world = await afterWriteError([1], APPENDED);
    expect(await world.up()).toMatchObject({ changed: true });
    expect(await world.inventory()).toContainEqual(expect.stringContaining('zkd-zk-1-old-'));
  });

  it('makes up report the new leader if the old one was rebuilt after a change', async () => {
    const world = await afterWriteError([], undefined);
    await world.stop({ members: [1] });
    const findLeader = ({ members }: { members: readonly Member[] }): number | undefined =>
      members.find(({ mode }) => mode === 'leader')?.id;
    const oldLeader = Number(findLeader((await readStatus(world.engine, 'zk', world.zooKeeper.probe)).cluster));
    const { onStart } = world.engine;
    world.engine.onStart = (container) => {
      world.engine.onStart = onStart;
      putLog(world, oldLeader, APPENDED);
      world.engine.log(`zkd-zk-${oldLeader}`, 'java.io.IOException: No space left on device');
      return onStart?.(container);
    };
    const { cluster } = await world.up();
    const newLeader = findLeader((await readStatus(world.engine, 'zk', world.zooKeeper.probe)).cluster);
    expect(newLeader).not.toBe(oldLeader);
    expect(cluster && findLeader(cluster)).toBe(newLeader);
  });

  it.each(['stop', 'down'] as const)('on a majority makes %s refuse', async (command) => {
    const world = await afterWriteError([1, 2], APPENDED);
    expect(await failureOf(world[command]())).toMatchObject({ code: 'refused', details: { unsaved: [1, 2] } });
  });

  it('on a majority makes stop refuse the only intact member', async () => {
    const world = await afterWriteError([1, 2], APPENDED);
    expect(await failureOf(world.stop({ members: [3] }))).toMatchObject({
      code: 'refused',
      details: { unsaved: [1, 2] },
    });
    await world.stop({ members: [3], force: true });
    expect(await world.inventory()).toContain('container zkd-zk-3 exited');
  });

  it('on one member lets stop continue with an intact member', async () => {
    const world = await afterWriteError([1], APPENDED);
    await world.stop({ members: [2] });
    expect(await world.inventory()).toContain('container zkd-zk-2 exited');
  });

  it('is found if the server appends only after an earlier check', async () => {
    const world = await afterWriteError([1], TORN);
    expect(await unhealthyIds(world)).toEqual([]);
    putLog(world, 1, APPENDED);
    expect(await unhealthyIds(world)).toEqual([1]);
  });

  it('is found although the member was paused during an earlier check', async () => {
    const world = await afterWriteError([1], APPENDED);
    await world.engine.pauseContainer('zkd-zk-1');
    await unhealthyIds(world);
    await world.engine.unpauseContainer('zkd-zk-1');
    expect(await unhealthyIds(world)).toEqual([1]);
  });

  it('on a majority is repaired by --rebuild, although no error is in the log', async () => {
    const world = await afterWriteError([], undefined);
    for (const id of [1, 2]) putLog(world, id, APPENDED);
    expect((await world.up({ rebuild: [1, 2] })).plan).toEqual([
      'write the data in the memory of members 1, 2 to disk',
    ]);
  });
});

describe('after a write error', () => {
  it('intact files are read only once', async () => {
    const world = await afterWriteError([1], INTACT);
    expect(await world.up()).toMatchObject({ changed: false });
    putLog(world, 1, APPENDED);
    expect(await unhealthyIds(world)).toEqual([]);
  });

  it.each(['up', 'down'] as const)('%s warns if the files cannot be read', async (command) => {
    const world = await afterWriteError([1], undefined);
    await world[command]();
    expect(world.progressLines.join()).toContain('member 1: its files could not be verified');
  });
});
