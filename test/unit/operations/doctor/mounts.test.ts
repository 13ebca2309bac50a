/** The doctor checks the mounts of a container before it advises a change of files. */
import { describe, expect, it } from 'vitest';
import type { ContainerDetails, Engine } from '../../../../src/engine/index.js';
import { suggestOwnership } from '../../../../src/operations/doctor/causes/obstacles.js';
import { suggestResync } from '../../../../src/operations/doctor/checks/set-aside.js';
import { examineSharers } from '../../../../src/operations/doctor/examine/examine-sharers.js';
import { createReport, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { DOWN, factsWith, HEALTHY, inside, RUNTIME } from '../../../support/doctor-facts.js';

const IMAGE = 'zookeeper';
const ZOO_SERVERS = [1, 2, 3].map((id) => `server.${id}=zoo${id}:2888:3888;2181`).join(' ');
const SHARED = { '/data': 'data', '/datalog': 'logs' };

/** Returns a stopped container with the myid 1. A source that starts with a slash is on the host. */
function serverWith(id: number, mountSources: Record<string, string>, dataDir = '/data'): ServerFacts {
  const mounts = Object.entries(mountSources);
  const named = mounts.filter(([, source]) => !source.startsWith('/'));
  const container = {
    image: IMAGE,
    startedAtMs: 0,
    finishedAtMs: 0,
    isRestarting: false,
    healthCheckOutput: '',
    volumes: Object.fromEntries(named.map(([target, source]) => [target, source.replace(/\/.*/, '')])),
    bindMounts: mounts.filter((mount) => !named.includes(mount)).map(([target]) => target),
    mountSources,
  };
  const env = { ZOO_SERVERS, ZOO_CONF_DIR: '/conf', ZOO_DATA_DIR: dataDir, ZOO_MY_ID: String(id) };
  return {
    ...DOWN,
    name: `zoo${id}:2181`,
    processFacts: inside({ myid: 1, dataDir, dataLogDir: '/datalog' }).processFacts,
    disks: undefined,
    runtime: { ...RUNTIME, name: `zoo${id}`, state: 'stopped', exitCode: 1, env, container },
  };
}

function examine(...servers: ServerFacts[]) {
  const { conclusion, checks } = createReport(factsWith({}, { servers, voters: 3 }));
  const steps = [...conclusion.nextSteps, ...checks.flatMap(({ cures }) => cures)].join('\n');
  return { causes: conclusion.causes, steps, status: checks.find(({ id }) => id === 'mounts')?.status };
}

describe('members that share their folders', () => {
  it.each([
    ['the volume data and the volume logs', SHARED],
    ['the folder /srv/zk of the host', { '/data': '/srv/zk' }],
  ])('on %s get volumes of their own, and no new myid', (sources, mounts) => {
    const { causes, steps, status } = examine(...[1, 2, 3].map((id) => serverWith(id, mounts)));
    expect([status, causes]).toEqual(['fail', [expect.stringContaining(`zoo1, zoo2 and zoo3 share ${sources}`)]]);
    expect(steps).toContain('leave the present mounts to zoo1');
    expect(steps).not.toMatch(/myid|docker start/);
  });

  it.each([
    ['subfolders of one volume', (id: number) => serverWith(id, { '/data': 'data' }, `/data/${id}`)],
    ['subpaths of one volume', (id: number) => serverWith(id, { '/data': `data/${id}` })],
    ['the folders of their own containers', (id: number) => serverWith(id, {})],
    ['two addresses of one container', (id: number) => ({ ...serverWith(1, SHARED), name: `host${id}:2181` })],
  ])('are not assumed for %s', (_, create) => {
    expect(examine(create(1), create(2)).status).toBeUndefined();
  });
});

describe('one volume at both /data and /datalog', () => {
  const server = serverWith(1, { '/data': 'both', '/datalog': 'both' });

  it('gets one path for both, and no move onto itself', () => {
    const lines = ['ERROR - Unable to access datadir, exiting abnormally', 'Log directory has snapshot files'];
    const log = analyzeLog(
      lines.map((line) => ({ line })),
      { state: 'stopped' },
    );
    const { status, steps } = examine({ ...server, log });
    expect(status).toBe('fail');
    expect(steps).toContain('ZOO_DATA_LOG_DIR=/data');
    expect(steps).not.toContain('Move the log');
  });

  it('is a warning while its first process serves', () => {
    expect(examine({ ...HEALTHY, processFacts: server.processFacts, runtime: server.runtime }).status).toBe('warn');
  });
});

describe('a wrong myid', () => {
  it('is corrected on a volume that the server has to itself', () => {
    expect(examine(serverWith(2, SHARED)).steps).toContain('docker cp myid zoo2:/data/myid');
  });

  it('is not copied over a file that is mounted from the host', () => {
    const { steps } = examine(serverWith(2, { ...SHARED, '/data/myid': '/srv/myid' }));
    expect(steps).toContain('Mount a file of its own that contains 2');
    expect(steps).not.toContain('docker cp');
  });
});

describe('a container outside the target', () => {
  const MEMBER = { name: 'zoo1', hostname: 'zoo1' };
  const HOST_FOLDER = { '/data': '/srv/zk' };
  type Other = Partial<ContainerDetails>;
  const withId = (id: number): Other => ({ env: serverWith(id, {}).runtime?.env });
  const withConfig = (source: string) => ({
    bindMounts: ['/data', '/conf/zoo.cfg'],
    mountSources: { ...HOST_FOLDER, '/conf/zoo.cfg': source },
  });
  const runningWith = (mounts: Record<string, string>): ServerFacts => {
    const { processFacts, runtime } = serverWith(2, mounts);
    return { ...HEALTHY, settings: new Map(), processFacts, runtime: runtime && { ...runtime, state: 'running' } };
  };

  /** Examines a server beside a container that has the same mounts, unless stated. */
  async function examineBeside(server: ServerFacts, other: Other) {
    const { volumes, bindMounts, mountSources } = server.runtime?.container ?? {};
    const env = server.runtime?.env;
    const defaults = {
      image: IMAGE,
      hostname: 'a1b2c3',
      labels: {},
      env,
      networkAliases: {},
      command: ['zkServer.sh'],
    };
    const own = {
      ...defaults,
      id: 'own',
      name: server.runtime?.name,
      state: 'running',
      volumes,
      bindMounts,
      mountSources,
    };
    const containers = [own, { ...own, id: 'other', name: 'other', ...other }];
    const engine = {
      listContainers: async () => containers,
      findContainer: async (key: string) => containers.find(({ id }) => id === key),
    } as unknown as Engine;
    const queryEngine = <T>(query: (engine: Engine) => Promise<T>) => query(engine);
    return examine(...(await examineSharers([server], { queryEngine })));
  }

  it.each<[string, Record<string, string>, Other]>([
    ['a server on its volume', SHARED, { name: 'zoo1' }],
    ['a member on its folder of the host', HOST_FOLDER, MEMBER],
    ['a member with another release', HOST_FOLDER, { ...MEMBER, image: `${IMAGE}:3.8` }],
    ['a stopped member', SHARED, { ...MEMBER, state: 'exited' }],
    ['a stopped container with the id of a member', SHARED, { name: 'old-zoo1', state: 'exited', ...withId(1) }],
    ['a member whose folder is unknown', HOST_FOLDER, { ...MEMBER, ...withConfig('/srv/zoo1.cfg') }],
  ])('prevents the write of a myid if it is %s', async (_, mounts, other) => {
    const { steps } = await examineBeside(serverWith(2, mounts), other);
    expect(steps).toContain('zoo1');
    expect(steps).not.toContain('docker cp');
  });

  it.each<[string, Other]>([
    ['a stopped predecessor', { state: 'exited', hostname: 'zoo2' }],
    ['a stopped predecessor with the id of a member', { state: 'exited', hostname: 'zoo2', ...withId(1) }],
    ['a stopped container with the id of no member', { state: 'exited', ...withId(7) }],
    ['a sidecar with the same image', { command: ['backup.sh'] }],
    ['a member on another folder', { ...MEMBER, mountSources: { '/data': '/srv/other' } }],
    ['a member on a subfolder', { ...MEMBER, env: { ZOO_CONF_DIR: '/conf', ZOO_DATA_DIR: '/data/1' } }],
  ])('is ignored if it is %s', async (_, other) => {
    const { steps, status } = await examineBeside(serverWith(2, HOST_FOLDER), other);
    expect([status, steps]).toEqual([undefined, expect.stringContaining('docker cp myid')]);
  });

  it.each([
    ['running', 'fail'],
    ['exited', undefined],
  ] as const)('that is a %s member on the folder of a healthy server has the result %s', async (state, expected) => {
    expect((await examineBeside(runningWith(HOST_FOLDER), { ...MEMBER, state })).status).toBe(expected);
  });

  it.each([
    ['/srv/zoo1.cfg', undefined],
    ['/srv/zoo2.cfg', 'fail'],
  ])('with the configuration %s has the result %s beside a server with zoo2.cfg', async (source, expected) => {
    const server = runningWith(withConfig('/srv/zoo2.cfg').mountSources);
    expect((await examineBeside(server, { ...MEMBER, ...withConfig(source) })).status).toBe(expected);
  });

  it('that runs on the data of a stopped server is examined next, and neither is stopped or started', async () => {
    const { causes, steps } = await examineBeside(serverWith(1, SHARED), {});
    expect(causes).toEqual([expect.stringContaining('other has taken over the data of zoo1')]);
    expect(steps).toContain('zkd doctor --docker other');
    expect(steps).not.toMatch(/docker (stop|start)/);
  });
});

describe('a helper container', () => {
  const withDisks = (mounts: Record<string, string>): ServerFacts => ({
    ...serverWith(1, mounts),
    disks: ['/data', '/datalog'].map((folder) => ({ folder, freeBytes: 1, usedBytes: 1 }) as never),
  });

  it.each([
    ['are on volumes', SHARED, true],
    ["are in the server's own layer", { '/data': 'data' }, false],
    ['are mount points', { '/data/version-2': 'data', '/datalog/version-2': 'logs' }, false],
  ])('renames folders that %s: %j, %s', (_, mounts, isRenamed) => {
    expect(suggestResync(withDisks(mounts), factsWith({})).join().includes('mv /data')).toBe(isRenamed);
  });

  it('changes the owner of only the folders that it sees', () => {
    expect(suggestOwnership(withDisks({ '/data': 'data' }))?.join()).toContain('chown -R zookeeper /data &&');
    expect(suggestOwnership(withDisks({}))).toBeUndefined();
  });
});
