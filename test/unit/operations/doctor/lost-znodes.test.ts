/** The doctor compares the transaction logs of replaced volumes with the live tree. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findLostChange } from '../../../../src/operations/doctor/project/compare-znode.js';
import type { DataClue } from '../../../../src/servers/client-log/index.js';
import { parseAcl, type AclEntry } from '../../../../src/zookeeper/index.js';
import { flipped, stepsOf } from '../../../support/data-files.js';
import {
  CURRENT,
  formatLogOf,
  ReplacedLogsWorld,
  runAt,
  startOf,
  volumeOf,
  type RunningContainer,
} from '../../../support/worlds/replaced-logs.js';

const app = stepsOf(1n);
const UNCHECKED = 'zkd could not check which writes are missing';
const BEFORE_LOSS_MS = startOf(0);
const AFTER_LOSS_MS = startOf(CURRENT) + 1000;

let world: ReplacedLogsWorld;

beforeEach(() => {
  world = new ReplacedLogsWorld();
});

/** Writes a znode of the live tree. */
const putAt = (timeMs: number, ...args: Parameters<typeof world.znodes.put>): Promise<void> =>
  runAt(timeMs, () => world.znodes.put(...args));

/** Returns the state, the result of the check, and the volumes of its restore steps. */
async function examine() {
  const { conclusion, checks } = await world.askDoctor();
  const { status, message = '', cures = [] } = checks.find(({ id }) => id === 'persistence') ?? {};
  const restored = cures.flatMap((step) => /znode restore .*--from-volume (\w{64})/.exec(step)?.[1] ?? []);
  return { state: conclusion.state, status, message, steps: cures.join('\n'), restored };
}

async function expectNoLoss(): Promise<void> {
  const { state, message } = await examine();
  expect(message).toMatch(/^recreating the container would lose data/);
  expect(state).toBe('healthy');
}

describe('a znode that is in the live tree and in a replaced log', () => {
  const LAST_WRITE_MS = startOf(0) + 2000;

  beforeEach(() => world.leaveLog(0, [app.create('/orders', 'first'), app.set('/orders', 'second')]));

  it('is named by the doctor if only the log has its last write', async () => {
    await putAt(LAST_WRITE_MS - 1000, '/orders');
    const { message, restored } = await examine();
    expect(message).toMatch(/missing or outdated: \W*\/orders/);
    expect(restored).toEqual([volumeOf(0)]);
  });

  it.each([
    ['has that write too', LAST_WRITE_MS],
    ['has a later write', LAST_WRITE_MS + 1],
  ])('is not lost if the tree %s', async (_, writtenAtMs) => {
    await putAt(writtenAtMs, '/orders');
    await expectNoLoss();
  });
});

describe('the logs of more than three earlier containers', () => {
  const GENERATIONS = [0, 1, 2, 3, 4];

  it('are all read', async () => {
    await world.leaveLog(0, [app.create('/orders')]);
    for (const generation of GENERATIONS.slice(1)) await world.leaveLog(generation, [app.create('/app')]);
    await putAt(AFTER_LOSS_MS, '/app');
    expect(await examine()).toMatchObject({ state: 'degraded', status: 'fail', restored: [volumeOf(0)] });
  });

  describe('that all have lost znodes', () => {
    beforeEach(async () => {
      for (const generation of GENERATIONS) await world.leaveLog(generation, [app.create(`/app-${generation}`)]);
    });

    it('get restores for the oldest three, and the rest is counted', async () => {
      const { message, restored } = await examine();
      expect(restored).toEqual([volumeOf(0), volumeOf(1), volumeOf(2)]);
      expect(message).toContain('/app-4');
      expect(message).toContain('and on 2 more volumes');
    });

    it('say that a later restore can revert an earlier one', async () => {
      expect((await examine()).steps).toContain('If that reverts a znode of an earlier restore');
    });

    it('get no new volume before the last restore, because that would end the search', async () => {
      const { steps } = await examine();
      expect(steps).toMatch(/run the doctor again/);
      expect(steps).not.toContain('Stop the container');
    });

    it('get the remaining restores after the first three', async () => {
      for (const generation of [0, 1, 2]) await putAt(AFTER_LOSS_MS, `/app-${generation}`);
      const { steps, restored } = await examine();
      expect(restored).toEqual([volumeOf(3), volumeOf(4)]);
      expect(steps).toContain('Stop the container');
    });

    it('fail the check if they cannot be read in time', async () => {
      const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(AbortSignal.abort());
      onTestFinished(() => timeout.mockRestore());
      const { status, message, steps, restored } = await examine();
      expect(status).toBe('fail');
      expect(message).toContain(UNCHECKED);
      expect(restored).toEqual([volumeOf(0), volumeOf(1), volumeOf(2)]);
      expect(steps).toContain('--timeout');
    });
  });

  it('get a restore although the oldest three are damaged', async () => {
    for (const generation of [0, 1, 2]) {
      const log = formatLogOf(generation, [app.create('/damaged'), app.create('/behind')]);
      await world.leaveLog(generation, flipped(log, 8 * log.indexOf('/damaged')));
    }
    await world.leaveLog(3, [app.create('/orders')]);
    const { message, restored } = await examine();
    expect(restored).toEqual([volumeOf(3)]);
    expect(message).toMatch(/could not read all logs on the unused volumes 0001/);
  });
});

describe('the logs of an ensemble', () => {
  const STEPS = [app.create('/first'), app.create('/temporary'), app.delete('/temporary'), app.create('/last')];

  beforeEach(() => {
    world.members = 3;
  });

  it.each([1, 2, 3])('get one restore, from a member that is not behind, if member %i is', async (behind) => {
    for (const member of [1, 2, 3]) await world.leaveLog(0, member === behind ? STEPS.slice(0, 2) : STEPS, member);
    const { message, restored } = await examine();
    expect(message).toContain('missing or outdated: /first, /last.');
    expect(restored).toHaveLength(1);
    expect(restored).not.toContain(volumeOf(0, behind));
  });

  it('are all read although the volumes of some members are gone', async () => {
    await world.leaveLog(0, [app.create('/first')]);
    await world.leaveLog(1, [app.create('/second')]);
    for (const member of [1, 2, 3]) await world.leaveLog(2, [app.create('/third')], member);
    const { restored } = await examine();
    expect(restored.map((volume) => world.generations.get(volume))).toEqual([0, 1, 2]);
  });
});

describe('a znode in the logs of several containers', () => {
  it.each([1, CURRENT])('is not lost if container %i has restored and deleted it', async (generation) => {
    await world.leaveLog(0, [app.create('/orders')]);
    await world.leaveLog(generation, [app.create('/orders'), app.delete('/orders')]);
    await expectNoLoss();
  });

  it('is restored from the last of them', async () => {
    await world.leaveLog(0, [app.create('/orders')]);
    await world.leaveLog(1, [app.create('/orders')]);
    expect((await examine()).restored).toEqual([volumeOf(1)]);
  });

  it('is restored from the first of them if a client needs its id', async () => {
    world.clues = [{ path: /^\/id$/, value: 'old' } as DataClue];
    await world.leaveLog(0, [app.create('/id', '"old"')]);
    await world.leaveLog(1, [app.create('/id', '"new"')]);
    await putAt(AFTER_LOSS_MS, '/id', { data: '"newest"' });
    expect((await examine()).restored).toEqual([volumeOf(0)]);
  });

  it('is not lost if it was ephemeral', async () => {
    await world.leaveLog(0, [app.create('/owner', '', true)]);
    await world.leaveLog(1, [app.set('/owner', 'changed')]);
    await expectNoLoss();
  });

  it('is lost if it was ephemeral only at first', async () => {
    await world.leaveLog(0, [app.create('/owner', '', true)]);
    await world.leaveLog(1, [app.create('/owner')]);
    expect((await examine()).restored).toEqual([volumeOf(1)]);
  });
});

it('a lost write of the data that a znode already has gets no restore, which would change nothing', async () => {
  await putAt(BEFORE_LOSS_MS, '/orders', { data: 'same' });
  await world.leaveLog(0, [app.set('/orders', 'same')]);
  await expectNoLoss();
});

describe('a lost delete', () => {
  it('is a warning without a restore if the znode is older', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.delete('/orders')]);
    const { message, steps, ...result } = await examine();
    expect(result).toEqual({ state: 'degraded', status: 'warn', restored: [] });
    expect(message).toContain('deleted znodes exist again: /orders');
    expect(steps).toContain(`--from-volume ${volumeOf(0)}`);
  });

  it('is reported beside the lost writes of another volume, and only that gets a restore', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.delete('/orders')]);
    await world.leaveLog(1, [app.create('/app')]);
    const { status, message, restored } = await examine();
    expect(status).toBe('fail');
    expect(message).toContain('deleted znodes exist again: /orders');
    expect(restored).toEqual([volumeOf(1)]);
  });

  it('is reported although the restore of an older volume has changed the znode', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.set('/orders', 'changed')]);
    await world.leaveLog(1, [app.delete('/orders')]);
    await world.leaveLog(CURRENT, [app.set('/orders', 'changed')]);
    await putAt(AFTER_LOSS_MS, '/orders', { data: 'changed' });
    expect(await examine()).toMatchObject({ state: 'degraded', status: 'warn', restored: [] });
  });

  it('is not reported if the znode is gone', async () => {
    await world.leaveLog(0, [app.delete('/orders')]);
    await expectNoLoss();
  });

  it('is not reported if the znode was created later', async () => {
    await world.leaveLog(0, [app.delete('/orders')]);
    await putAt(AFTER_LOSS_MS, '/orders');
    await expectNoLoss();
  });

  it('is not reported if the znode was created again, and a restore has changed the older one', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.delete('/orders'), app.create('/orders', 'again')]);
    await putAt(AFTER_LOSS_MS, '/orders', { data: 'again' });
    await expectNoLoss();
  });

  it('is not reported if the server removes that znode itself', async () => {
    await putAt(BEFORE_LOSS_MS, '/owner', { mode: 'ephemeral' });
    await world.leaveLog(0, [app.delete('/owner')]);
    await expectNoLoss();
  });
});

describe('a lost change of an ACL', () => {
  const READ_ONLY = parseAcl('world:anyone:r');
  const WITH_ADMIN = parseAcl('world:anyone:r,digest:admin:x1nq8J5GOJVPY6zgzhtTtA9izLc=:cdrwa');
  const OTHER = parseAcl('world:anyone:ra');
  const setLiveAcl = (acl: readonly AclEntry[]): unknown =>
    world.znodes.tree.setAcl('/orders', acl, undefined, { sessionId: '0x0', identities: [], isSuper: true });

  it('is a warning without a restore if the aversion is below the logged one', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.setAcl('/orders', READ_ONLY)]);
    const { state, status, message, restored } = await examine();
    expect({ state, status, restored }).toEqual({ state: 'degraded', status: 'warn', restored: [] });
    expect(message).toContain('outdated ACL: /orders');
  });

  it('is not reported if the aversion has reached the logged one', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    setLiveAcl(OTHER);
    await world.leaveLog(0, [app.setAcl('/orders', READ_ONLY)]);
    await expectNoLoss();
  });

  it('is not reported if the ACL was changed since, in fewer steps', async () => {
    await putAt(BEFORE_LOSS_MS, '/orders');
    await world.leaveLog(0, [app.setAcl('/orders', READ_ONLY, 3)]);
    await world.leaveLog(CURRENT, [app.setAcl('/orders', OTHER)]);
    setLiveAcl(OTHER);
    await expectNoLoss();
  });

  it.each([
    ['that ACL', READ_ONLY],
    ['that ACL, whose digest the server masks', WITH_ADMIN],
  ])('is not reported if a restore has created the znode with %s', async (_, acl) => {
    await world.leaveLog(0, [app.create('/orders'), app.setAcl('/orders', acl)]);
    await putAt(AFTER_LOSS_MS, '/orders', { acl });
    await expectNoLoss();
  });

  it('is not reported for a later znode at the same path', async () => {
    await world.leaveLog(0, [app.setAcl('/orders', READ_ONLY), app.delete('/orders'), app.create('/orders')]);
    await putAt(AFTER_LOSS_MS, '/orders');
    await expectNoLoss();
  });
});

describe('a znode that two lost logs have written', () => {
  beforeEach(async () => {
    await world.leaveLog(0, [app.create('/config', 'first')]);
    await world.leaveLog(1, [app.create('/config', 'second')]);
  });

  it('still needs the later log after the restore of the earlier one', async () => {
    await world.leaveLog(CURRENT, [app.create('/config', 'first')]);
    await putAt(AFTER_LOSS_MS, '/config', { data: 'first' });
    expect((await examine()).restored).toEqual([volumeOf(1)]);
  });

  it('needs no restore if an application has returned to the earlier data after both', async () => {
    await world.leaveLog(CURRENT, [
      app.create('/config', 'first'),
      app.set('/config', 'second'),
      app.set('/config', 'first'),
    ]);
    await putAt(AFTER_LOSS_MS, '/config', { data: 'first' });
    await expectNoLoss();
  });
});

describe('a znode that its ACL hides', () => {
  beforeEach(async () => {
    world.znodes.tree.hidesStats = true;
    await putAt(BEFORE_LOSS_MS, '/secret', { acl: parseAcl('ip:192.0.2.1:r') });
  });

  it('is named in a warning if a lost log has changed it', async () => {
    await world.leaveLog(0, [app.set('/secret', 'changed')]);
    const { state, status, message, steps } = await examine();
    expect({ state, status }).toEqual({ state: 'degraded', status: 'warn' });
    expect(message).toMatch(/could not check .*\/secret/);
    expect(steps).toContain('--auth-file');
  });

  it('counts as present if the snapshot has that change', () => {
    const content = { type: 'deleted', volume: 'old', zxid: 5n, timeMs: 0 } as const;
    const logged = { path: '/secret', content, supersededDigests: [], isTransient: false, hasCurrentChange: false };
    const kinds = [4n, 5n].map((snapshotZxid) => findLostChange(logged, { stat: undefined }, snapshotZxid)?.kind);
    expect(kinds).toEqual(['hidden', undefined]);
  });

  it('counts as present if a lost log has only created it', async () => {
    await world.leaveLog(0, [app.create('/secret')]);
    await expectNoLoss();
  });

  it('is named in a warning if a client needs its id', async () => {
    world.clues = [{ path: /^\/secret$/, value: 'old' } as DataClue];
    await world.leaveLog(0, [app.create('/secret', '"old"')]);
    expect((await examine()).message).toMatch(/could not check .*\/secret/);
  });

  it('counts as present after a restore', async () => {
    await world.leaveLog(0, [app.set('/secret', 'changed')]);
    await world.leaveLog(CURRENT, [app.set('/secret', 'changed')]);
    await expectNoLoss();
  });
});

it('a volume whose logs are no longer listed fails the check', async () => {
  await world.leaveLog(0, [app.create('/orders')]);
  world.afterSearch = () => world.generations.clear();
  const { status, message } = await examine();
  expect(status).toBe('fail');
  expect(message).toContain(UNCHECKED);
});

const OTHER_SERVER = 9;
const NEW_EPOCH = { zxid: 0x200000001n, atMs: 100_000 };

describe("another server's logs", () => {
  it.each([
    { servers: 'a standalone server', members: 1, oldEpoch: 0, zxid: 1n },
    { servers: 'an ensemble', members: 3, oldEpoch: 1, zxid: NEW_EPOCH.zxid },
  ])('hide no loss of $servers if they have a later epoch', async ({ members, oldEpoch, zxid }) => {
    world.members = members;
    world.containers = Array.from({ length: members }, () => ({ firstLogged: { ...NEW_EPOCH, zxid } }));
    await world.leaveLog(0, [app.create('/orders')], 1, oldEpoch);
    await world.leaveLog(1, [app.open()], OTHER_SERVER, 5);
    expect(await examine()).toMatchObject({ status: 'fail', restored: [volumeOf(0)] });
  });

  it.each([
    ['has two volumes', [['snapshot.0'], ['log.1']]],
    ['has logged nothing', [['snapshot.0'], []]],
    ['has one volume', [['snapshot.0', 'log.1']]],
  ])('hide no loss of a container from the same second, if that server %s', async (_, folders) => {
    await world.leaveLog(1, [app.create('/orders')]);
    for (const [index, names] of folders.entries()) await world.leaveFolder(1, names, OTHER_SERVER - index);
    expect(await examine()).toMatchObject({ status: 'fail', restored: [volumeOf(1)] });
  });

  it('are not read if their folder has snapshots too', async () => {
    await world.leaveFolder(1, ['snapshot.0', 'log.1']);
    await expectNoLoss();
  });
});

describe('new containers', () => {
  const OLD_EPOCH = 0x100000001n;
  const MID_EPOCH = 0x100000009n;
  const loggedAt = (zxid: bigint, atMs: number) => ({ firstLogged: { zxid, atMs } });
  /** Returns containers that were created at these times, and whose logs begin with a new epoch unless stated. */
  const createdAt = (timesMs: number[], ...changes: RunningContainer[]): RunningContainer[] =>
    timesMs.map((createdMs, index) => ({ createdMs, firstLogged: NEW_EPOCH, ...changes[index] }));
  const PURGED = { ...loggedAt(0x200000009n, 200_000), snapshot: 0x200000010n };

  it.each<[string, RunningContainer[]]>([
    ['one has received a transaction of the old ones', createdAt([0, 0, 0], {}, loggedAt(OLD_EPOCH, -5000))],
    ['one has logged a write before the second was created', createdAt([2800, 0, 1400], {}, loggedAt(OLD_EPOCH, 1000))],
    [
      'one has logged a write before the second has started',
      createdAt([0, 0, 0], loggedAt(OLD_EPOCH, 9000), { startedMs: 30_000 }, { startedMs: 60_000 }),
    ],
    ['none has the start of their first epoch', createdAt([0, 600, 1200], {}, loggedAt(MID_EPOCH, 1000))],
    ['they were created hours apart, and one has purged its logs', createdAt([0, 4e6, 8e6], PURGED)],
  ])('are not compared with any old logs if %s', async (_, containers) => {
    world.members = 3;
    world.containers = containers;
    await world.leaveLog(0, [app.create('/foreign')], OTHER_SERVER);
    await expectNoLoss();
  });

  it.each<[string, RunningContainer[]]>([
    [
      'two have logged a write before the third was created',
      createdAt([1400, 0, 700], {}, loggedAt(NEW_EPOCH.zxid, 1000)),
    ],
    ['they were created ten seconds apart', createdAt([0, 10_000, 20_000])],
    ['the third has joined an hour later', createdAt([0, 0, 4e6], {}, {}, loggedAt(0x200000009n, 4.1e6))],
    ['all have purged the start of their epoch', createdAt([0, 0, 0], PURGED, PURGED, PURGED)],
    ['the files with the start of their epoch are unknown', [{}, {}, loggedAt(0x200000009n, 9000)]],
    [
      'the old ones have run until their start',
      createdAt([0, 0, 0]).map((one) => ({ ...one, createdMs: -40_000, startedMs: 0 })),
    ],
    ['an old log was copied into the only one', createdAt([0], loggedAt(9n, -5000))],
  ])('have lost the old logs if %s', async (_, containers) => {
    world.members = containers.length;
    world.containers = containers;
    await world.leaveLog(CURRENT - 1, [app.create('/orders')], 1, 1);
    expect((await examine()).restored).toEqual([volumeOf(CURRENT - 1)]);
  });

  it('have not lost a znode whose deletion only a later member has logged', async () => {
    world.members = 3;
    await world.leaveLog(0, [app.create('/job')]);
    await world.leaveLog(CURRENT, [app.delete('/job')], 2);
    await expectNoLoss();
  });
});

describe('the search for the replaced logs', () => {
  async function leaveOtherVolumes(count: number, createdAtMs: number): Promise<void> {
    for (let index = 0; index < count; index += 1) {
      const name = `${createdAtMs}f${index}`.padEnd(64, 'f');
      await runAt(createdAtMs, () => world.engine.createVolume(name));
    }
  }
  const countSearches = (): number => world.engine.calls.filter(({ method }) => method === 'startContainer').length;

  it('finds them behind any number of newer volumes', async () => {
    await world.leaveLog(0, [app.create('/orders')]);
    await leaveOtherVolumes(120, startOf(1));
    expect((await examine()).restored).toEqual([volumeOf(0)]);
  });

  it('finds them beside a named volume that cannot be mounted', async () => {
    await world.leaveLog(0, [app.create('/orders')]);
    await world.engine.createVolume('zoo1-backup');
    let failures = 0;
    world.engine.onStart = ({ spec }) => {
      if (!spec.mounts?.some(({ volume }) => volume === 'zoo1-backup')) return;
      failures += 1;
      throw new Error('failed to mount local volume');
    };
    expect([(await examine()).restored, failures]).toEqual([[volumeOf(0)], 1]);
  });

  it('mounts no additional volumes that are much older than the snapshots', async () => {
    await leaveOtherVolumes(120, startOf(0) - 7 * 24 * 3_600_000);
    await expectNoLoss();
    expect(countSearches()).toBe(1);
  });

  it.each([
    ['the engine fails', () => Promise.reject(new Error('The engine has failed'))],
    ['the listing is killed', () => ({ exitCode: 137 })],
  ])('fails the check if %s', async (_, onExec) => {
    await world.leaveLog(0, [app.create('/orders')]);
    world.engine.onExec = onExec;
    const { state, status, message } = await examine();
    expect({ state, status }).toEqual({ state: 'degraded', status: 'fail' });
    expect(message).toContain(UNCHECKED);
  });

  it('fails the check if only some volumes were listed, although their znodes are present', async () => {
    await world.leaveLog(0, [app.create('/orders')]);
    await leaveOtherVolumes(60, startOf(1));
    await world.leaveLog(2, [app.open()]);
    world.engine.onExec = (container) => {
      const hasOldest = container.spec.mounts?.some(({ volume }) => volume === volumeOf(0));
      return hasOldest ? { exitCode: 137 } : world.listFolders(container);
    };
    const { status, message } = await examine();
    expect(status).toBe('fail');
    expect(message).toContain(UNCHECKED);
  });
});
