/** The doctor reports servers that have started without their transaction logs, and only previews their restore. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Candidate } from '../../../../src/operations/doctor/project/tree-outline.js';
import {
  CURRENT,
  ReplacedLogsWorld,
  runAt,
  startOf,
  volumeOf,
  type RunningContainer,
} from '../../../support/worlds/replaced-logs.js';

const OTHER_SERVER = 9;
const NEW_EPOCH = { zxid: 0x200000001n, atMs: 100_000 };

let world: ReplacedLogsWorld;

beforeEach(() => {
  world = new ReplacedLogsWorld();
});

/** Returns the result of the check, and the volumes that it previews. No step of the report may restore them. */
async function examine() {
  const { conclusion, checks } = await world.askDoctor();
  const steps = [...conclusion.nextSteps, ...checks.flatMap(({ cures }) => cures)];
  for (const step of steps.filter((text) => text.includes('zkd znode restore')))
    expect(step).toMatch(/candidate.* --lost-writes --dry-run$/);
  const { status, message = '', cures = [] } = checks.find(({ id }) => id === 'persistence') ?? {};
  const previewed = cures.flatMap((step) => /znode restore .*--from-volume (\w{64})/.exec(step)?.[1] ?? []);
  return { ...conclusion, status, message, cures, previewed };
}

describe('the first logs, if they have what a client needs,', () => {
  async function examineWithClue(isUnique: boolean) {
    const times = { startedAtMs: startOf(0), writtenAtMs: startOf(0) + 30_000 };
    const logs = { volume: volumeOf(0), subfolder: '/', newestLog: 1n, ...times };
    const visitor = { topLevel: new Map([['/cluster', 0]]), applications: new Set(['Kafka']) };
    const evidence = { reporter: 'the service kafka', subject: 'the Kafka cluster id', value: 'old-id', isUnique };
    const data = { snapshots: logs, logs, timeMs: times.writtenAtMs, visitor, evidence } as unknown as Candidate;
    const earlierData = { candidates: [data], unmatchedClues: [], isCutShort: false };
    return world.askDoctor({ earlierData });
  }

  it.each([1, 3])('are restored without --lost-writes, and then moved, with %i members', async (size) => {
    world.members = size;
    for (let member = 1; member <= size; member++) await world.leaveLog(0, member);
    const { conclusion, checks } = await examineWithClue(true);
    expect(conclusion.causes).toEqual([expect.stringContaining('needs the Kafka cluster id old-id')]);
    expect(conclusion.nextSteps).toEqual([
      expect.stringContaining('stop it first'),
      expect.stringMatching(`zkd znode restore / --from-volume ${volumeOf(0)}$`),
      expect.stringContaining('-datalog:/datalog'),
      expect.stringContaining('Before you start the applications'),
    ]);
    expect(checks.find(({ id }) => id === 'persistence')?.status).toBe('fail');
    expect(JSON.stringify(checks)).not.toContain('--lost-writes');
  });

  it('are restored before the preview of later logs', async () => {
    for (const generation of [0, 1]) await world.leaveLog(generation);
    const { nextSteps } = (await examineWithClue(true)).conclusion;
    expect(nextSteps.filter((step) => step.includes('znode restore'))).toEqual([
      expect.stringMatching(`${volumeOf(0)}$`),
      expect.stringMatching(`${volumeOf(1)} --lost-writes --dry-run$`),
    ]);
  });

  it('stay a candidate if other projects can have the same name', async () => {
    await world.leaveLog(0);
    expect((await examineWithClue(false)).conclusion.nextSteps[0]).toMatch(/--lost-writes --dry-run$/);
  });
});

describe('a server that has started without its logs', () => {
  it('fails the check with the time of that start, although the old volume is gone', async () => {
    const { state, status, message, nextSteps } = await examine();
    expect({ state, status }).toEqual({ state: 'degraded', status: 'fail' });
    expect(message).toContain('without the transaction logs at 2023-11-14 23:53:13 UTC');
    expect(nextSteps).toEqual([expect.stringContaining('--volume zoo1-datalog:/datalog')]);
  });

  it('gets a preview for each candidate, the newest first, and then the move to a named volume', async () => {
    const generations = [0, 1, 2, 3, 4];
    for (const generation of generations) await world.leaveLog(generation);
    const { previewed, cures } = await examine();
    expect(previewed).toEqual(generations.toReversed().map((generation) => volumeOf(generation)));
    expect(cures.join('\n')).not.toContain('Skip this candidate');
    expect(cures.at(-1)).toMatch(/^Take this step last.* --volume zoo1-datalog:\/datalog/);
  });

  it('gets a preview of a named volume that it no longer mounts, and no copy into that', async () => {
    await world.leaveVolume('zoo1-datalog', 0, ['log.1']);
    const { cures } = await examine();
    expect(cures).toEqual([
      expect.stringContaining('--from-volume zoo1-datalog --lost-writes'),
      expect.stringContaining('--volume zoo1-datalog-2:/copy'),
    ]);
  });

  it('gets a copy that fails if the new volume has files by then', async () => {
    const [, script = ''] = / -c '(.*?)'/.exec((await examine()).cures.join()) ?? [];
    const cwd = await mkdtemp(join(tmpdir(), 'zkd-advice-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    for (const folder of ['datalog', 'copy']) await mkdir(join(cwd, folder));
    const copyLog = async (content: string): Promise<unknown> => {
      await writeFile(join(cwd, 'datalog/log.1'), content);
      const localScript = script.replaceAll(/ \/(datalog|copy)/g, ' $1');
      return (await execa('sh', ['-c', localScript], { cwd, reject: false })).exitCode;
    };
    expect([await copyLog('old'), await copyLog('new')]).toEqual([0, 1]);
    expect(await readFile(join(cwd, 'copy/log.1'), 'utf8')).toBe('old');
  });

  it.each([1, 3])('still fails after a recreation that keeps the anonymous volumes, with %i members', async (size) => {
    world.members = size;
    world.containers = [0, 1, 2].map((index) => ({
      startedMs: index * 4000,
      recreatedMs: 4e6 + index * 60_000,
      firstLogged: NEW_EPOCH,
    }));
    await world.leaveLog(0);
    const { status, message, previewed } = await examine();
    expect([status, previewed]).toEqual(['fail', [volumeOf(0)]]);
    expect(message).toContain('at 2023-11-14 23:53:13 UTC');
  });

  it('still fails after that recreation if the engine reports it as the creation of the volume', async () => {
    world.containers = [{ recreatedMs: 4e6, volumesMs: 4e6, firstLogged: NEW_EPOCH }];
    expect((await examine()).status).toBe('fail');
  });

  const FIRST_START_MS = startOf(0) - startOf(CURRENT);
  it.each<[string, RunningContainer]>([
    ['its first start has created the folders in two seconds', { startedMs: FIRST_START_MS + 1000 }],
    ['the volume of the logs is as old as the snapshots', { volumesMs: FIRST_START_MS }],
    ['its logs are older than the last change of their folder', { firstLogged: { zxid: 1n, atMs: FIRST_START_MS } }],
    ['a purge has removed its first logs', { snapshots: [NEW_EPOCH.zxid + 9n] }],
    ['its files are unknown', { firstLogged: undefined }],
  ])('is not assumed after a recreation if %s', async (_, container) => {
    world.containers = [{ recreatedMs: 4e6, volumesMs: 4e6, firstLogged: NEW_EPOCH, ...container }];
    expect((await examine()).message).not.toContain('without the transaction logs');
  });

  it('is not assumed in its first container if its logs are older than the last change of their folder', async () => {
    world.containers = [{ firstLogged: { zxid: 1n, atMs: FIRST_START_MS } }];
    expect((await examine()).message).not.toContain('without the transaction logs');
  });

  it('has no file of a candidate read', async () => {
    await world.leaveLog(0);
    await examine();
    expect(world.engine.calls.filter(({ method }) => method === 'exec')).toHaveLength(1);
  });
});

it('members that have lost their logs share one cause, and get named volumes one at a time', async () => {
  world.members = 3;
  for (const member of [1, 2, 3]) await world.leaveLog(0, member);
  const { causes, nextSteps } = await examine();
  expect(causes).toEqual([expect.stringMatching(/^zoo1, zoo2, zoo3: /)]);
  expect(nextSteps).toHaveLength(4);
  expect(nextSteps.map((step) => step.startsWith('Skip this candidate if'))).toEqual([false, true, true, false]);
  expect(nextSteps[3]).toMatch(/ cp -a \/datalog\/\. .*NAME-datalog:\/datalog .* zoo3, one at a time/);
});

describe('the snapshot of a preview', () => {
  const withSnapshots = (zxid: bigint, ...snapshots: bigint[]) => ({ firstLogged: { ...NEW_EPOCH, zxid }, snapshots });
  const listSources = async (): Promise<string[]> =>
    (await examine()).cures.flatMap((step) => /restore \/ --from-\w+ (\S+)/.exec(step)?.[1] ?? []);

  it.each([
    [[0n, 9n], 'snapshots-1'],
    [[0n, 9n, 12n], 'zoo1-snapshot.9'],
  ])('is none that a standalone server has written since, of %s', async (snapshots, expected) => {
    world.containers = [withSnapshots(10n, ...snapshots)];
    await world.leaveLog(0);
    expect(await listSources()).toEqual([expected]);
  });

  it('is from the epoch of the logs, if later containers have written others', async () => {
    world.members = 3;
    world.containers = [1, 2, 3].map(() => withSnapshots(0x400000001n, 0x100000009n, 0x300000000n));
    await world.leaveLog(0, 1, 2);
    await world.leaveLog(1, 1, 3);
    expect(await listSources()).toEqual(['snapshots-1', 'zoo1-snapshot.100000009']);
  });

  it('is the one that the members have started from, which is the newest of them all', async () => {
    world.members = 3;
    world.containers = [0n, 0x100000009n, 0n].map((zxid) => withSnapshots(NEW_EPOCH.zxid, zxid, 0x200000004n));
    await world.leaveLog(0, 1, 1);
    expect(await listSources()).toEqual(['zoo2-snapshot.100000009']);
  });

  it('is copied to a folder that git ignores', async () => {
    world.containers = [withSnapshots(10n, 9n, 12n)];
    await world.leaveLog(0);
    const [step = ''] = (await examine()).cures;
    const [, preparation = '', folder = ''] = /(mkdir .*) && docker cp .* --from-dir (\S+)/.exec(step) ?? [];
    const cwd = await mkdtemp(join(tmpdir(), 'zkd-advice-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    await execa('sh', ['-c', preparation], { cwd });
    expect(await readFile(join(cwd, folder, '.gitignore'), 'utf8')).toBe('*\n');
  });
});

describe("another server's logs", () => {
  it.each([
    ['has two volumes', [['snapshot.0'], ['log.1']]],
    ['has logged nothing', [['snapshot.0'], []]],
    ['has one volume', [['snapshot.0', 'log.1']]],
  ])('hide no loss of a container from the same second, if that server %s', async (_, folders) => {
    await world.leaveLog(1);
    for (const [index, names] of folders.entries()) await world.leaveFolder(1, names, OTHER_SERVER - index);
    expect((await examine()).previewed).toContain(volumeOf(1));
  });

  it('are no candidate if their folder has snapshots too', async () => {
    await world.leaveFolder(1, ['snapshot.0', 'log.1']);
    expect((await examine()).previewed).toEqual([]);
  });
});

describe('new containers', () => {
  const OLD_EPOCH = 0x100000001n;
  const MID_EPOCH = 0x100000009n;
  const loggedAt = (zxid: bigint, atMs: number) => ({ firstLogged: { zxid, atMs } });
  /** Returns containers that were created at these times, and whose logs begin with a new epoch unless stated. */
  const createdAt = (timesMs: number[], ...changes: RunningContainer[]): RunningContainer[] =>
    timesMs.map((createdMs, index) => ({ createdMs, firstLogged: NEW_EPOCH, ...changes[index] }));
  const PURGED = { ...loggedAt(0x200000009n, 200_000), snapshots: [0x200000010n] };

  it.each<[string, RunningContainer[]]>([
    ['one has received a transaction of the old ones', createdAt([0, 0, 0], {}, loggedAt(OLD_EPOCH, -5000))],
    ['one has logged a write before the second was created', createdAt([2800, 0, 1400], {}, loggedAt(OLD_EPOCH, 1000))],
    [
      'one has logged a write before the second has started',
      createdAt([0, 0, 0], loggedAt(OLD_EPOCH, 9000), { startedMs: 30_000 }, { startedMs: 60_000 }),
    ],
    ['none has the start of their first epoch', createdAt([0, 600, 1200], {}, loggedAt(MID_EPOCH, 1000))],
    ['they were created hours apart, and one has purged its logs', createdAt([0, 4e6, 8e6], PURGED)],
  ])('get only a warning, and no preview, if %s', async (_, containers) => {
    world.members = 3;
    world.containers = containers;
    await world.leaveLog(0, OTHER_SERVER);
    const { state, status, message, previewed } = await examine();
    expect({ state, status, previewed }).toEqual({ state: 'healthy', status: 'warn', previewed: [] });
    expect(message).toContain('Writes may be missing');
  });

  it.each<[string, RunningContainer[]]>([
    [
      'two have logged a write before the third was created',
      createdAt([1400, 0, 700], {}, loggedAt(NEW_EPOCH.zxid, 1000)),
    ],
    ['all have purged the start of their epoch', createdAt([0, 0, 0], PURGED, PURGED, PURGED)],
    ['the files with the start of their epoch are unknown', [{}, {}, loggedAt(0x200000009n, 9000)]],
    [
      'the old ones have run until their start',
      createdAt([0, 0, 0]).map((one) => ({ ...one, createdMs: -40_000, startedMs: 0 })),
    ],
  ])('have lost the old logs if %s', async (_, containers) => {
    world.members = containers.length;
    world.containers = containers;
    await world.leaveLog(CURRENT - 1, 1, 1);
    expect(await examine()).toMatchObject({ status: 'fail', previewed: [volumeOf(CURRENT - 1)] });
  });

  it.each<[string, RunningContainer[]]>([
    ['they were created ten seconds apart', createdAt([0, 10_000, 20_000])],
    ['the third has joined an hour later', createdAt([0, 0, 4e6], {}, {}, loggedAt(0x200000009n, 4.1e6))],
  ])('get a warning with previews if %s', async (_, containers) => {
    world.members = 3;
    world.containers = containers;
    await world.leaveLog(CURRENT - 1, 1, 1);
    expect(await examine()).toMatchObject({ state: 'serving', status: 'warn', previewed: [volumeOf(CURRENT - 1)] });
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
    await world.leaveLog(0);
    await leaveOtherVolumes(120, startOf(1));
    expect((await examine()).previewed).toEqual([volumeOf(0)]);
  });

  it('finds them beside a named volume that cannot be mounted', async () => {
    await world.leaveLog(0);
    await world.engine.createVolume('zoo1-backup');
    let failures = 0;
    world.engine.onStart = ({ spec }) => {
      if (!spec.mounts?.some(({ volume }) => volume === 'zoo1-backup')) return;
      failures += 1;
      throw new Error('failed to mount local volume');
    };
    expect([(await examine()).previewed, failures]).toEqual([[volumeOf(0)], 1]);
  });

  it('mounts no additional volumes that are much older than the snapshots', async () => {
    await leaveOtherVolumes(120, startOf(0) - 7 * 24 * 3_600_000);
    await examine();
    expect(countSearches()).toBe(1);
  });

  it.each([
    ['the engine fails', () => Promise.reject(new Error('The engine has failed'))],
    ['the listing is killed', () => ({ exitCode: 137 })],
  ])('fails the check if %s', async (_, onExec) => {
    await world.leaveLog(0);
    world.engine.onExec = onExec;
    const { state, status, message } = await examine();
    expect({ state, status }).toEqual({ state: 'degraded', status: 'fail' });
    expect(message).toContain('cut short');
  });

  it('says so if only some volumes were listed, and previews those', async () => {
    await world.leaveLog(0);
    await leaveOtherVolumes(60, startOf(1));
    await world.leaveLog(2);
    world.engine.onExec = (container) => {
      const hasOldest = container.spec.mounts?.some(({ volume }) => volume === volumeOf(0));
      return hasOldest ? { exitCode: 137 } : world.listFolders(container);
    };
    const { message, previewed } = await examine();
    expect([message, previewed]).toEqual([expect.stringContaining('cut short'), [volumeOf(2)]]);
  });
});
