/** The search for the data of a server, from the engine to the conclusion. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Engine, VolumeMount } from '../../../../src/engine/index.js';
import { examineVolumes } from '../../../../src/operations/doctor/examine/examine-volumes.js';
import { createReport, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import { examineNewData, findDataStart } from '../../../../src/operations/doctor/project/new-data.js';
import { ContainerAccess, requireAvailable } from '../../../../src/servers/access/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { NO_FILES } from '../../../../src/zookeeper/files/index.js';
import { FakeEngine, type FakeContainer } from '../../../fakes/fake-engine.js';
import { DOWN, factsWith, HEALTHY, inside, status } from '../../../support/doctor-facts.js';
import { readSample } from '../../../support/logs/samples.js';
import { runAt } from '../../../support/worlds/replaced-logs.js';

const IMAGE = 'zookeeper:3.9';
/** When the earlier and the current containers first started, in Unix seconds. */
const EARLIER = 1000;
const CURRENT = 2000;
const OLD_DATA = 'a'.repeat(64);
const OLD_LOGS = 'b'.repeat(64);

interface Folder {
  readonly files: readonly string[];
  readonly subfolder?: string;
  readonly myId?: number;
  readonly startedAt?: number;
  readonly writtenAt?: number;
}

const SNAPSHOTS: Folder = { files: ['snapshot.0', 'snapshot.9'], myId: 1 };
const LOGS: Folder = { files: ['log.a'] };
const COMPLETE: Folder = { files: [...SNAPSHOTS.files, ...LOGS.files], myId: 1, subfolder: '/data' };

const STOP: unknown = expect.stringContaining('stop it first');

let engine: FakeEngine;
/** The content of the volumes and of the host's folders. */
let contents: Map<string, Folder>;

/** Returns what the script of the search prints. */
function listFolders({ spec }: FakeContainer): string[] {
  return (spec.mounts ?? []).flatMap(({ volume, hostPath, target }) => {
    const content = contents.get(volume ?? hostPath ?? '');
    if (!content) return [];
    const { files, subfolder = '', myId, startedAt = EARLIER, writtenAt = startedAt + 10 } = content;
    const folder = target + subfolder;
    return [
      `${startedAt} ${folder}`,
      `${writtenAt} ${folder}/version-2`,
      ...files.map((name) => `${writtenAt} ${folder}/version-2/${name}`),
      `${myId ?? ''} ${folder}/myid`,
    ];
  });
}

beforeEach(() => {
  engine = new FakeEngine();
  contents = new Map();
  engine.addImage(IMAGE, { env: { ZOO_CONF_DIR: '/conf' }, volumes: ['/data', '/datalog'] });
  engine.onExec = (container) => ({ stdout: Buffer.from(listFolders(container).join('\n')) });
});

async function leaveVolume(name: string, content: Folder, labels = {}): Promise<void> {
  await engine.createVolume(name, labels);
  contents.set(name, content);
}

function mount(volume: string, target: string, content: Folder): VolumeMount {
  contents.set(volume, content);
  return { volume, target };
}

const createContainer = (name: string, id: number, mounts: readonly VolumeMount[]): Promise<string> =>
  engine.createContainer({
    name,
    image: IMAGE,
    mounts,
    ports: [{ containerPort: 2181, hostAddress: '127.0.0.1', hostPort: 2180 + id }],
  });

const readRuntime = async (name: string) => requireAvailable(await new ContainerAccess(engine, name).readRuntime());

/** Starts a server with an empty tree. */
async function startEmpty(id: number, ...mounts: VolumeMount[]): Promise<ServerFacts> {
  await engine.startContainer(await createContainer(`zk${id}`, id, mounts));
  const { processFacts } = inside({
    myid: id,
    dataLogDir: '/datalog',
    'changed /data': CURRENT,
    'changed /datalog': CURRENT,
  });
  const location = { folders: new Map(), read: () => expect.unreachable() };
  return {
    ...HEALTHY,
    name: `127.0.0.1:${2180 + id}`,
    runtime: await readRuntime(`zk${id}`),
    processFacts,
    files: { copy: { ...processFacts, name: `zk${id}`, inventory: NO_FILES, location } },
  };
}

/** Returns a server that has exited, because it has its earlier logs and a new volume for the snapshots. */
async function crashWithoutSnapshots(id: number): Promise<ServerFacts> {
  const data = mount(`new${id}`, '/data', { files: [], myId: id, startedAt: CURRENT });
  await createContainer(`zk${id}`, id, [data, mount(`logs${id}`, '/datalog', LOGS)]);
  const log = analyzeLog(readSample('snapshots-missing'), { state: 'stopped' });
  const runtime = { ...(await readRuntime(`zk${id}`)), exitCode: 1 };
  return { ...DOWN, name: `127.0.0.1:${2180 + id}`, runtime, log };
}

async function diagnose(servers: readonly ServerFacts[], voters = servers.length) {
  const addressOf = (name: string) => ({ host: '127.0.0.1', port: Number(name.split(':')[1]) });
  const queryEngine = <T>(query: (engine: Engine) => Promise<T>) => query(engine);
  const examined = await examineVolumes(servers, addressOf, { queryEngine });
  const { state, causes, nextSteps } = createReport(factsWith({}, { servers: examined, voters })).conclusion;
  return { state, causes: causes.join('\n'), steps: nextSteps.map(String) };
}

const listSearchedMounts = (): VolumeMount[] =>
  engine.calls
    .flatMap(({ method, args }) => (method === 'createContainer' ? (args as { name: string; mounts: [] }[]) : []))
    .flatMap(({ name, mounts }) => (name.startsWith('zkd-source-') ? mounts : []));

describe('the search for data', () => {
  it('makes no call to the engine for a server with znodes, or for a member that can get them from a quorum', async () => {
    const serving = { ...(await startEmpty(1, mount('old', '/old', COMPLETE))), ...status({ nodeCount: 6 }) };
    const crashed = await crashWithoutSnapshots(2);
    engine.calls.length = 0;
    await diagnose([serving, crashed]);
    expect(engine.calls).toEqual([]);
  });

  it('mounts everything read-only in one container, and removes that', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    await diagnose([await startEmpty(1, { hostPath: '/srv/zk', target: '/old' }), await startEmpty(2)]);
    expect(listSearchedMounts().map(({ readOnly }) => readOnly)).toEqual([true, true]);
    expect(engine.calls.filter(({ method }) => method === 'exec')).toHaveLength(1);
    expect((await engine.listContainers({})).map(({ name }) => name).sort()).toEqual(['zk1', 'zk2']);
  });

  it('mounts no named volume that is unrelated to the server, and none that another container has', async () => {
    await leaveVolume('shop_db', COMPLETE, { 'com.docker.compose.volume': 'db' });
    await leaveVolume('before_zk', COMPLETE, { 'com.docker.compose.volume': 'zk' });
    await engine.createVolume('now_zk', { 'com.docker.compose.volume': 'zk' });
    await createContainer('other', 9, [mount(OLD_DATA, '/data', COMPLETE)]);
    await diagnose([await startEmpty(1, { volume: 'now_zk', target: '/data' })]);
    expect(listSearchedMounts().map(({ volume }) => volume)).toEqual(['now_zk', 'before_zk']);
  });

  it('leaves the report as it is if it fails', async () => {
    const server = await startEmpty(1, mount('old', '/old', COMPLETE));
    engine.failNext('exec', new Error('no shell'));
    expect(await diagnose([server])).toMatchObject({ state: 'healthy' });
  });
});

describe('a new ensemble', () => {
  it('is healthy, and its own files are not taken for earlier data', async () => {
    const own = mount('own', '/data', { ...COMPLETE, subfolder: '', startedAt: CURRENT, writtenAt: CURRENT });
    expect(await diagnose([await startEmpty(1, own)])).toEqual({
      state: 'healthy',
      causes: '',
      steps: [
        expect.stringMatching(/^Nothing, if it is new .* dataDir was changed to \/data,/),
        expect.stringContaining('cluster restore'),
      ],
    });
  });

  it("stays healthy next to another project's volumes, which are named only as a candidate", async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    await leaveVolume(OLD_LOGS, LOGS);
    const { state, causes, steps } = await diagnose([await startEmpty(1)]);
    expect({ state, causes }).toEqual({ state: 'healthy', causes: '' });
    expect(steps[0]).toMatch(/^Nothing, if it is new .* a candidate is .* --dry-run$/);
    expect(steps[0]).toContain(`zkd znode restore / --from-volume ${OLD_DATA} --from-volume ${OLD_LOGS}`);
  });

  it.each([
    ['start with the first transaction', 'log.1', true],
    ['start later', 'log.a', false],
  ])('of ZooKeeper 3.4 gets a candidate for logs without a snapshot only if they %s', async (_, log, isNamed) => {
    await leaveVolume(OLD_LOGS, { files: [log] });
    const server = { ...(await startEmpty(1)), ...status({ version: '3.4.13', nodeCount: 4 }), files: undefined };
    const { steps } = await diagnose([server]);
    expect(steps.join().endsWith(`zkd znode restore / --from-volume ${OLD_LOGS} --dry-run`)).toBe(isNamed);
  });

  it('gets no candidate for the first logs alone if their snapshots exist', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    await leaveVolume(OLD_LOGS, { files: ['log.1'] });
    expect((await diagnose([await startEmpty(1)])).steps.join()).not.toContain('Another candidate');
  });

  it('gets a candidate for each set of volumes, and those with logs come first', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    await leaveVolume(OLD_LOGS, LOGS);
    await leaveVolume('c'.repeat(64), { ...SNAPSHOTS, startedAt: EARLIER + 100 });
    const { steps } = await diagnose([await startEmpty(1), await startEmpty(2)]);
    expect(steps.map((step) => /--from-volume (.)/.exec(step)?.[1])).toEqual(['a', 'c', undefined, undefined]);
    for (const step of steps.slice(0, 2)) expect(step).toMatch(/ --dry-run$/);
  });

  it('gets the same candidate while another zkd reads those volumes', async () => {
    const mounts = [mount(OLD_DATA, '/search/0', COMPLETE)];
    await engine.createContainer({ name: 'zkd-source-0', image: IMAGE, mounts, labels: { 'zkd.backup-check': '' } });
    expect((await diagnose([await startEmpty(1)])).steps[0]).toContain(OLD_DATA);
  });

  it('gets no candidate for a volume that was in use after its own start', async () => {
    await leaveVolume(OLD_DATA, { ...COMPLETE, writtenAt: CURRENT + 1 });
    expect((await diagnose([await startEmpty(1)])).steps.join()).not.toContain('candidate');
  });

  it.each([
    ['is read-only', true],
    ['another running container has too', false],
  ])('stays healthy with data on a mount that %s', async (_, readOnly) => {
    const shared = mount('shared', '/backup', COMPLETE);
    if (!readOnly) await engine.startContainer(await createContainer('other', 9, [shared]));
    const { state, steps } = await diagnose([await startEmpty(1, { ...shared, readOnly })]);
    expect(state).toBe('healthy');
    expect(steps[0]).toMatch(/a candidate.* --from-container zk1:\/backup\/data --dry-run$/);
  });
});

describe('a server with znodes, next to unused volumes', () => {
  const HOUR = 3600;
  const nameOf = (age: number): string => String(age).repeat(64);
  const leaveData = (age: number) =>
    runAt(0, () => leaveVolume(nameOf(age), { ...COMPLETE, subfolder: '', startedAt: CURRENT - 100 * age }));

  async function concludeAfter(seconds: number) {
    const server = { ...(await startEmpty(1, { volume: 'own', target: '/data' })), ...status({ nodeCount: 6 }) };
    const facts = factsWith({}, { servers: [server], voters: 1, nowMs: 1000 * (CURRENT + seconds) });
    const queryEngine = <T>(query: (engine: Engine) => Promise<T>) => query(engine);
    const request = { sinceMs: findDataStart(facts) ?? NaN, isLossReported: false };
    const report = createReport({ ...facts, newData: await examineNewData(facts, request, { queryEngine }) });
    expect(report.checks, 'the checks, which decide --strict').toEqual(createReport(facts).checks);
    return { ...report.conclusion, steps: report.conclusion.nextSteps.join('\n') };
  }

  it('stays healthy, and gets the start of its data and the three newest candidates without a command', async () => {
    for (const age of [4, 2, 1, 3]) await leaveData(age);
    const { state, summary, steps } = await concludeAfter(23 * HOUR);
    expect(state).toBe('healthy');
    expect(summary).toContain('Its data begins at 1970-01-01 00:33:20 UTC');
    expect(steps.match(/\d{64}/g)).toEqual([1, 2, 3].map(nameOf));
    expect(steps).toContain(`${nameOf(1)} (last written at 1970-01-01 00:31:50 UTC)`);
    expect(steps).not.toContain('zkd znode');
  });

  it('gets no candidate that was in use after its own start', async () => {
    await leaveData(0);
    expect((await concludeAfter(HOUR)).steps).toBe('');
  });

  it('costs no temporary container after a day', async () => {
    await leaveData(1);
    expect([(await concludeAfter(25 * HOUR)).steps, listSearchedMounts()]).toEqual(['', []]);
  });
});

describe('earlier data on a mount of the container', () => {
  const startMoved = (id: number, myId = id) => startEmpty(id, mount(`old${id}`, '/bitnami', { ...COMPLETE, myId }));

  it('is named with its volume, and all members are stopped before one starts on it', async () => {
    const { state, causes, steps } = await diagnose([await startMoved(1), await startMoved(2), await startMoved(3)]);
    expect(state).toBe('degraded');
    expect(causes).toContain('/bitnami/data of zk1 (volume old1)');
    expect(steps).toEqual([
      expect.stringMatching(/docker stop zk1 zk2 zk3$/),
      ...[1, 2, 3].map((id): unknown => expect.stringMatching(`^Recreate zk${id} .* -e ZOO_DATA_DIR=/bitnami/data `)),
    ]);
  });

  it('is restored if it has no snapshot, without which the server cannot start', async () => {
    const { steps } = await diagnose([await startEmpty(1, mount('old', '/old', { files: ['log.1'] }))]);
    expect(steps).toEqual([STOP, expect.stringMatching(/zkd znode restore \/ --from-container zk1:\/old$/)]);
  });

  it('is found in a folder of the host', async () => {
    contents.set('/srv/zk', COMPLETE);
    const { causes } = await diagnose([await startEmpty(1, { hostPath: '/srv/zk', target: '/old' })]);
    expect(causes).toContain('/old/data of zk1');
  });

  it.each<[string, () => Promise<ServerFacts[]>]>([
    ['has none', async () => [await startEmpty(3)]],
    ["has another member's", async () => [await startMoved(3, 1)]],
    ['was not checked', async () => []],
  ])('is only read if a member %s, because that member could win the election', async (_, startThird) => {
    const { steps } = await diagnose([await startMoved(1), await startMoved(2), ...(await startThird())], 3);
    expect(steps).toEqual([
      STOP,
      expect.stringMatching(/zkd znode restore \/ --from-container zk1:\/bitnami\/data --from-container zk2:/),
    ]);
  });

  it('is compared by its content if there are several copies, because a backup may have newer times', async () => {
    const backup = mount('backup', '/backup', { ...COMPLETE, writtenAt: CURRENT - 1 });
    const { steps } = await diagnose([await startEmpty(1, backup, mount('live', '/live', COMPLETE))]);
    expect(steps).toEqual([
      STOP,
      expect.stringMatching(/--from-container zk1:\/backup\/data --from-container zk1:\/live\/data$/),
    ]);
  });

  it('is a cause below the folder of a server with its own volume, and only a candidate on another mount', async () => {
    const beside = await startEmpty(1, { volume: 'own', target: '/data' }, mount('backup', '/backup', COMPLETE));
    expect(await diagnose([beside])).toMatchObject({ state: 'healthy' });
    expect(await diagnose([await startEmpty(2, mount('moved', '/data', COMPLETE))])).toMatchObject({
      state: 'degraded',
    });
  });
});

it('logs that have snapshots of their own are not taken for the replaced logs of a server', async () => {
  await leaveVolume(OLD_LOGS, LOGS);
  await leaveVolume('c'.repeat(64), { ...LOGS, startedAt: EARLIER + 100 });
  await leaveVolume('d'.repeat(64), { ...SNAPSHOTS, startedAt: EARLIER + 100 });
  const server = await startEmpty(1, { volume: 'own', target: '/data' });
  const { processFacts } = inside({ dataLogDir: '/datalog', 'changed /data': EARLIER, 'changed /datalog': 9e9 });
  const { steps } = await diagnose([{ ...server, processFacts }]);
  expect(steps.flatMap((step) => step.match(/\w{64}/g) ?? [])).toEqual([OLD_LOGS]);
});

describe('a server that has logs but no snapshots', () => {
  it('gets a copy of the volume that was created with its logs, which is called a candidate', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    const { causes, steps } = await diagnose([await crashWithoutSnapshots(1)]);
    expect(causes).toMatch(/^zk1: \/data was replaced.* candidate .* unused volume a{12}, only because[^\n]*$/);
    expect(steps).toEqual([expect.stringMatching(/--volume a{64}:\/old:ro .* --volume zk1-from-a{12}:\/data /)]);
  });

  it.each<[string, Folder[]]>([
    ['of another member', [{ ...SNAPSHOTS, myId: 2 }]],
    ['that was first used at another time', [{ ...SNAPSHOTS, startedAt: EARLIER + 2 }]],
    ['that cannot be told from another', [SNAPSHOTS, SNAPSHOTS]],
  ])('does not get a volume %s', async (_, folders) => {
    for (const [index, folder] of folders.entries()) await leaveVolume(String(index).repeat(64), folder);
    expect((await diagnose([await crashWithoutSnapshots(1)])).causes).toContain('cannot load its data');
  });

  it('does not get a volume if it still has its first one, whose snapshots were deleted', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    const server = await crashWithoutSnapshots(1);
    contents.set('new1', { files: [], myId: 1 });
    expect((await diagnose([server])).causes).toContain('cannot load its data');
  });

  it('is not repaired while the snapshots of another member are missing', async () => {
    await leaveVolume(OLD_DATA, SNAPSHOTS);
    const { steps } = await diagnose([await crashWithoutSnapshots(1), await crashWithoutSnapshots(2)]);
    expect(steps.join()).not.toContain(OLD_DATA);
  });
});

describe('a stopped container with the same port', () => {
  async function displace(content: Folder): Promise<ServerFacts> {
    const server = await startEmpty(1);
    await createContainer('real', 1, [mount('real', '/data', content)]);
    await expect(engine.startContainer('real')).rejects.toThrow();
    return server;
  }

  it("is the cause if it could not start, with the engine's reason", async () => {
    const { state, causes, steps } = await diagnose([await displace(COMPLETE)]);
    expect(state).toBe('degraded');
    expect(causes).toMatch(/^zk1 has no znodes, .* container real, .*port is already allocated/);
    expect(steps).toEqual([expect.stringMatching(/docker stop zk1$/), 'docker start real']);
  });

  it('is no cause if it has no data', async () => {
    expect(await diagnose([await displace({ files: ['snapshot.0'] })])).toMatchObject({ state: 'healthy' });
  });

  it('is only a candidate if it has not tried to start', async () => {
    await createContainer('before', 1, [mount('before', '/data', COMPLETE)]);
    const { state, steps } = await diagnose([await startEmpty(1)]);
    expect(state).toBe('healthy');
    expect(steps[0]).toMatch(/a candidate.* --from-container before:\/data\/data --dry-run$/);
  });
});
