/** Tests the workers, jobs and automatic agents of the releases on fakes. The samples are in test/released. */
import { readFile, writeFile } from 'node:fs/promises';
import { describe, expect, it, vi } from 'vitest';
import { ExportFolder } from '../../src/cluster/logs/export-folder.js';
import type { ContainerDetails } from '../../src/engine/index.js';
import { readDeclaration } from '../../src/servers/sessions/declared-owner.js';
import { appliedFormatOf, readRecord } from '../../src/services/configuration/delivery/delivery-records.js';
import { readHistory, type History } from '../../src/services/deployment/history.js';
import { isAsleep } from '../../src/services/deployment/sleep-mark.js';
import { acquireAutomaticLease } from '../../src/services/registry/agent/automatic-lease.js';
import { findAgent } from '../../src/services/registry/agent/running-agent.js';
import { AgentStore } from '../../src/services/registry/detached/index.js';
import { findAbandonedJobs, type Job } from '../../src/services/deployment/index.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../src/services/registry/records/records.js';
import { FakeAgentProcesses } from '../fakes/fake-agent-processes.js';
import { FakeEngine } from '../fakes/fake-engine.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { FakeZooKeeper, openFakeSession } from '../fakes/fake-session.js';
import { releasesWith } from '../released/releases.js';
import {
  readExports,
  readSample,
  recreateContainer,
  recreateFolder,
  type SampleContainer,
} from '../released/samples.js';
import { runJson } from '../support/run-command.js';
import { useFolder } from '../support/worlds/backup-world.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

const ENGINE_ID = '00000000-0000-4000-8000-000000000001';

interface Znode {
  readonly path: string;
  readonly data: string;
}

useFakeHostPorts();
const pathOf = useFolder();

const readZnodes = (file: string): Znode[] => readExports(file).map((line) => JSON.parse(line) as Znode);

function findZnode(file: string, prefix: string): Znode {
  const znode = readZnodes(file).findLast(({ path }) => path.startsWith(prefix));
  if (!znode) throw new Error(`${file} has no znode below ${prefix}`);
  return znode;
}

async function recreate(sample: SampleContainer): Promise<{ engine: FakeEngine; container: ContainerDetails }> {
  const engine = new FakeEngine();
  engine.addImage(sample.image);
  await engine.createNetwork({ name: sample.network });
  const container = await engine.findContainer(await recreateContainer(engine, JSON.stringify(sample)));
  if (!container) throw new Error(`${sample.name} was not created`);
  return { engine, container };
}

describe.each(releasesWith('worker.json'))('a worker of %s', (release) => {
  const znodes = `${release}/worker-znodes.jsonl`;

  it('is kept by containers run with the same flags, but not without --config', async () => {
    const world = { ...createWorld(), znodes: new FakeZooKeeper() };
    await world.up({ name: 'oldshop', explicitSettings: { size: 1, clientPort: 28_261 } });
    world.znodes.put('/config/mailer/color', { data: 'blue' });
    const { args, container } = JSON.parse(readSample(`${release}/worker.json`)) as {
      args: string[];
      container: SampleContainer;
    };
    world.engine.addImage(container.image);
    await recreateContainer(world.engine, JSON.stringify(container));
    expect(await runJson('containers:run', args, world)).toMatchObject({
      exitCode: 0,
      document: { containers: [{ name: container.name, action: 'kept' }] },
    });
    const withoutConfig = args.toSpliced(args.indexOf('--config'), 4);
    expect(await runJson('containers:run', withoutConfig, world)).toMatchObject({ exitCode: 4 });
  });

  it('has a record without an address, which zkd also writes in place of one of version 1', () => {
    const { path, data } = findZnode(znodes, '/docker/oldshop-mailer/');
    expect(parseRecord(path, Buffer.from(data))).toMatchObject({ address: null, port: null, problem: null });
    const stored = JSON.parse(data) as { id: string; registrationTimeUTC: number; zkd: ZkdRecord };
    const { tags, metadata, weight, container, engine } = stored.zkd;
    const worker: ZkdRecord = {
      service: 'oldshop-mailer',
      id: stored.id,
      address: null,
      port: null,
      registeredAtMs: stored.registrationTimeUTC,
      payload: 'none',
      tags,
      metadata,
      weight,
      container,
      engine,
      isAgentManaged: true,
    };
    expect(formatRecord(worker)).toBe(data);
    expect(formatRecord({ ...worker, unknown: { version: 1 } })).toBe(data);
  });

  it('has the format of its file in the record of the delivery', async () => {
    const server = new FakeZooKeeper();
    const { path, data } = findZnode(znodes, '/zkd/config/targets/');
    server.put(path, { data });
    const record = await readRecord(await openFakeSession(server), path);
    expect(record && appliedFormatOf(record)).toBe('dotenv');
  });

  it('has an automatic agent, whose lease is older than the one that zkd writes', async () => {
    const server = new FakeZooKeeper();
    const lease = findZnode(znodes, '/zkd/agents/');
    server.put(lease.path, { data: lease.data });
    const session = await openFakeSession(server);
    const agent = await findAgent(session, ENGINE_ID, '/docker');
    expect(agent).toMatchObject({ state: 'running', givesWay: true, rules: { cluster: 'oldshop', isAutomatic: true } });
    const { path } = await acquireAutomaticLease(
      session,
      '/lease',
      new AbortController().signal,
      { startedAt: '8' },
      undefined,
    );
    expect(JSON.parse(server.text(path) ?? '')).toMatchObject({ version: 3, isAutomatic: true, startedAt: '8' });
  });
});

it.each(releasesWith('automatic-agent.json'))('the state of an automatic agent of %s is read', async (release) => {
  const { name, state } = JSON.parse(readSample(`${release}/automatic-agent.json`)) as { name: string; state: object };
  await writeFile(pathOf(name), JSON.stringify(state));
  const agents = new AgentStore({ XDG_STATE_HOME: pathOf('state') }, new FakeAgentProcesses());
  expect(await agents.read(pathOf(name))).toMatchObject({ isAutomatic: true, scope: { cluster: 'oldshop' } });
});

describe.each(releasesWith('histories.json'))('the history of %s', (release) => {
  const sample = JSON.parse(readSample(`${release}/histories.json`)) as {
    container: SampleContainer;
    networkId: string;
    undoHistory: string;
    scalingHistory: string;
  };

  async function read(text: string): Promise<History | undefined> {
    const file = { path: '/.zkd-rollout', text, mode: 0o400, uid: 0, gid: 0 };
    const { engine, container } = await recreate({ ...sample.container, files: [file] });
    const networks = await engine.listNetworks({ name: sample.container.network });
    vi.spyOn(engine, 'listNetworks').mockResolvedValue(networks.map((found) => ({ ...found, id: sample.networkId })));
    return readHistory(engine, [container]);
  }

  it('shows an undo', async () => {
    expect(await read(sample.undoHistory)).toMatchObject({ isFinished: true, isUndone: true });
  });

  it('keeps the last rollout during a change of the replicas', async () => {
    expect(await read(sample.scalingHistory)).toMatchObject({
      isFinished: false,
      added: ['oldshop-mailer-2'],
      earlier: { isFinished: true, previous: [{ spec: { env: { MODE: 'before' } } }] },
    });
  });
});

it.each(releasesWith('asleep.json'))(
  'a replica that %s has put to sleep is asleep until it starts',
  async (release) => {
    const sample = JSON.parse(readSample(`${release}/asleep.json`)) as {
      startedAt: string;
      container: SampleContainer;
    };
    const { engine, container } = await recreate(sample.container);
    expect(await isAsleep(engine, { ...container, startedAt: sample.startedAt })).toBe(true);
    expect(await isAsleep(engine, { ...container, startedAt: new Date().toISOString() })).toBe(false);
  },
);

describe.each(releasesWith('job.json'))('a job of %s', (release) => {
  it('counts as abandoned only for a later holder of its lock', async () => {
    const sample = JSON.parse(readSample(`${release}/job.json`)) as SampleContainer;
    const { engine } = await recreate(sample);
    const next: Job = {
      name: 'next',
      container: { image: sample.image },
      ensemble: 'oldshop',
      network: sample.network,
      connect: 'zkd-oldshop-1:2181',
      connectNames: [],
    };
    const token = BigInt(sample.labels['zkd.job.token'] ?? '');
    const findFor = (path: string, own: bigint) =>
      findAbandonedJobs(engine, next, { path, token: String(own), variables: {} });
    expect(await findFor('/locks/migrate', token + 1n)).toMatchObject([{ name: sample.name }]);
    expect(await findFor('/locks/migrate', token - 1n)).toEqual([]);
    expect(await findFor('/locks/other', token + 1n)).toEqual([]);
  });

  it('is named in its lock, with the session that holds the outer one', () => {
    const file = `${release}/job-znodes.jsonl`;
    const outer = findZnode(file, '/locks/release/') as Znode & { stat: { ephemeralOwner: string } };
    expect(readDeclaration(Buffer.from(findZnode(file, '/locks/migrate/').data))).toMatchObject({
      jobContainer: 'oldshop-migrate',
      outerSession: outer.stat.ephemeralOwner,
    });
  });
});

it.each(releasesWith('service-logs.json.gz'))(
  'an export of %s with the logs of a service is replaced by one of the same version',
  async (release) => {
    const path = pathOf('logs');
    await recreateFolder(path, readSample(`${release}/service-logs.json.gz`));
    await expect(ExportFolder.check(path)).resolves.toBeUndefined();
    const folder = await ExportFolder.create(path);
    await folder.write('containers/web-1.txt', 'started\n');
    await folder.finish({ cluster: 'zk' });
    const index: unknown = JSON.parse(await readFile(pathOf('logs/export.json'), 'utf8'));
    expect(index).toEqual({ zkdExport: 2, cluster: 'zk', files: ['containers/web-1.txt', 'export.json'] });
  },
);
