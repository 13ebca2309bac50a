/**
 * Samples of the formats that no folder in test/released has yet. They are literal, so that a change of a writer
 * together with its reader is noticed. Never change a sample.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { ExportFolder } from '../../../src/cluster/logs/export-folder.js';
import type { ContainerDetails } from '../../../src/engine/index.js';
import { parseManifest } from '../../../src/operations/data/formats/manifest.js';
import { readDeclaration } from '../../../src/servers/sessions/declared-owner.js';
import { appliedFormatOf, readRecord } from '../../../src/services/configuration/delivery/delivery-records.js';
import { readStoredDeliveries } from '../../../src/services/configuration/delivery/stored-deliveries.js';
import { readHistory } from '../../../src/services/deployment/history.js';
import { isAsleep } from '../../../src/services/deployment/sleep-mark.js';
import { acquireAutomaticLease } from '../../../src/services/registry/agent/automatic-lease.js';
import { agentLeasePath } from '../../../src/services/registry/agent/leader-lease.js';
import { findAgent } from '../../../src/services/registry/agent/running-agent.js';
import { AgentStore } from '../../../src/services/registry/detached/index.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../src/services/registry/records/records.js';
import type { RunRequest } from '../../../src/services/registry/run/run-plan.js';
import { conflictOf } from '../../../src/services/registry/run/run-steps.js';
import { parseLine } from '../../../src/znodes/transfer/record-format.js';
import { FakeAgentProcesses } from '../../fakes/fake-agent-processes.js';
import { FakeEngine } from '../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { useFolder } from '../../support/worlds/backup-world.js';

/** The keys of the encrypted samples are derived from this id. */
const NETWORK_ID = 'f'.repeat(64);
const ROLLOUT =
  '{"version":2,"nonce":"NfebpINSaKuS0FRO","tag":"Moiw3leILvlEMA4a5JvLEA==","data":"cvTAP7KCE9iULucqQSbRhSH9jv1jY2X4SVl/dyxkCA5FYgmwgU8IwAARP/gBuNLWnq4hRiv+OnxdNbh7BfWl2yqLmVY2QGsOe+KPXfwOeq7DhIhJAPF32mIhdAEVrq/emsMg7JpLGy9NgbzwU/B7fNbiQ+4QCoMPFiwHhGxuQsTNFV5ckZCQZOGmDlq7W24osdEdtobXAwEe9svEou4XJxzaaCu7SUiLXESpfeHzsw=="}';
const DELIVERIES =
  '{"version":1,"nonce":"y19evS8GHbnJVHB7","tag":"VnFJLT10uIRidQfk0XyAGQ==","data":"zFT5xe0QkRijHp8EteNYk00dNc1wRFA/55gDSNKqchhUdPm8FARcJvk7korie8IEt+28FX7zmjlAmAWAKuCq99W3fZJxWIw7Vn7lz5lv8nSHkKBhD2ZOEfspeuzcq/wJdm9utX40DSb4oVaAuGk1+QRyUXbaRNtGeEzM//hun/dtX0nj3MUn/sNpLcaOypprH8m+bYiJk8Zeu9kNIbaROIV8H/kinLL20XJFO1hHcP2lrYV51NstoJqkI1tDmSkZjtUShRPVRAl3zIwzEUg="}';
const SLEEP_MARK = '{"version":1,"startedAt":"2026-01-02T03:04:05.000Z"}\n';
const WORKER =
  '{"name":"jobs","id":"jobs-1","address":null,"port":null,"sslPort":null,"payload":null,"registrationTimeUTC":0,"serviceType":"DYNAMIC","uriSpec":null,"zkd":{"version":2,"tags":[],"metadata":{},"weight":1,"container":{"id":"aaaaaaaaaaaa","name":"jobs-1","image":"jobs:1"},"engine":{"id":"E","name":"host"},"keeper":"agent"}}';
const LOCK_OWNER =
  '{"zkd":{"host":"ci","pid":7,"container":null,"job":null,"outerSession":"0x1f","jobContainer":"migrate","version":2}}';
const AGENT_STATE =
  '{"version":2,"host":"ci","boot":"b","namespace":"n","scope":{"engine":{"id":"E","endpoint":"13bca6be1e26"},"root":"/docker","chroot":null,"cluster":"zk"},"isAutomatic":true,"flags":{},"servers":[{"host":"127.0.0.1","port":2181}],"pid":7,"startedAt":"8","status":"leading"}\n';
const AGENT_LEASE =
  '{"host":"ci","pid":7,"advertise":"network","isExplicit":true,"cluster":"zk","claimsAddresses":false,"startedAt":"8","isAutomatic":true,"version":2}';
const DELIVERED_FILE =
  '{"engine":{"id":"E","name":"host"},"container":"web-1","path":"/app.conf","service":"web","isSecret":false,"root":"/config","registry":"/docker","source":{"kind":"keys","prefix":"app","format":"json"},"applied":{"version":"30ce4f628018","format":"dotenv","at":"2026-01-02T03:04:05.000Z","containerId":"aaaaaaaaaaaa","told":null,"by":null},"version":3}';
const RUN_LABEL =
  '{"IMAGE":"530f969e426a","--service":"bde1489624c3","--port":"48449a14a4ff","--network":"4e5ef144c51c","--cluster or --connect":"3c4586eaa96c","connection":"cd105d9d2b58","--config":"08c45fcc9f70","version":2}';
const EXPORT_HEADER =
  '{"format":"zkd-znodes","version":2,"root":"/app","exportedAt":"2026-01-02T03:04:05.000Z","firstZxid":"0x10","ephemerals":false,"parents":[{"path":"/","acl":[{"scheme":"sasl","id":"ops","permissions":["read"]}],"nextSequence":7}]}';
const MANIFEST =
  '{"version":3,"createdAt":"2026-01-02T03:04:05.000Z","cluster":"zoo","external":{"name":"zoo:2181","server":"zoo:2181","userZnodes":1,"oldestCreations":[],"skippedCheck":null,"requirements":["login","tls"]},"zookeeper":"3.9.3","settings":{},"znodes":null,"digest":null,"zxid":"0x10","lastChangeAt":null,"files":[]}';

describe('a file in a replica', () => {
  let engine: FakeEngine;
  let replica: ContainerDetails;

  beforeEach(async () => {
    engine = new FakeEngine();
    engine.addImage('web:1');
    await engine.createNetwork({ name: 'app' });
    const labels = { 'zkd.service': 'web', 'zkd.network': 'app' };
    const id = await engine.createContainer({ name: 'web-1', image: 'web:1', network: 'app', labels });
    const created = await engine.findContainer(id);
    if (!created) throw new Error('The replica was not created');
    replica = created;
    const networks = await engine.listNetworks({ name: 'app' });
    vi.spyOn(engine, 'listNetworks').mockResolvedValue(networks.map((network) => ({ ...network, id: NETWORK_ID })));
  });

  const store = (path: string, content: string): Promise<void> =>
    engine.writeFiles(replica.id, [{ path, content, mode: 0o400, uid: 0, gid: 0 }]);

  it('is read as the history of rollouts, in version 2', async () => {
    await store('/.zkd-rollout', ROLLOUT);
    const earlier = { sequence: 2, isFinished: true, isUndone: true };
    expect(await readHistory(engine, [replica])).toMatchObject({ sequence: 3, added: ['web-2'], earlier });
  });

  it('is read as the deliveries to its service, in version 1', async () => {
    await store('/.zkd-deliveries', DELIVERIES);
    const deliveries = await readStoredDeliveries(engine, 'web', [replica]);
    expect(deliveries.get('/app.env')).toMatchObject({
      root: '/config',
      source: { kind: 'keys', prefix: 'app', format: 'dotenv' },
      owner: { mode: 0o600 },
      after: { kind: 'signal', signal: 'HUP' },
    });
  });

  it('is read as the mark of "cluster stop --services", in version 1', async () => {
    await store('/.zkd-asleep', SLEEP_MARK);
    expect(await isAsleep(engine, { ...replica, startedAt: '2026-01-02T03:04:05.000Z' })).toBe(true);
  });
});

describe('the label of a replica', () => {
  const request: RunRequest = {
    service: 'web',
    port: 80,
    replicas: 1,
    network: 'app',
    connect: 'zk:2181',
    ensemble: 'zk',
    connectNames: [],
    tags: [],
    metadata: {},
    container: { image: 'web:1' },
    startFiles: [{ prefix: 'app', path: '/app.env' }],
  };
  const replica = { name: 'web-1', labels: { 'zkd.run': RUN_LABEL }, env: {} };

  it('is read in version 2, which is not one of its settings', () => {
    expect(conflictOf(request, replica)).toEqual([]);
    expect(conflictOf({ ...request, startFiles: [] }, replica)).toEqual([
      { container: 'web-1', differs: ['--config'] },
    ]);
  });
});

describe('a znode', () => {
  it('is read as the record of a worker, in version 2', () => {
    const record = parseRecord('/docker/jobs/jobs-1', Buffer.from(WORKER));
    expect(record).toMatchObject({ address: null, port: null, problem: null, engineId: 'E' });
  });

  it('is written in version 2 for a worker, even if it replaces a record of version 1', () => {
    const worker: ZkdRecord = {
      service: 'jobs',
      id: 'jobs-1',
      address: null,
      port: null,
      registeredAtMs: 0,
      payload: 'none',
      tags: [],
      metadata: {},
      weight: 1,
      container: { id: 'aaaaaaaaaaaa', name: 'jobs-1', image: 'jobs:1' },
      engine: { id: 'E', name: 'host' },
      isAgentManaged: true,
    };
    expect(formatRecord(worker)).toBe(WORKER);
    expect(formatRecord({ ...worker, unknown: { version: 1 } })).toBe(WORKER);
  });

  it('is read as the lease of an automatic agent, in version 2', async () => {
    const server = new FakeZooKeeper();
    server.put(`${agentLeasePath('E', '/docker')}/turn-0000000000`, { data: AGENT_LEASE });
    const agent = await findAgent(await openFakeSession(server), 'E', '/docker');
    expect(agent).toMatchObject({ state: 'running', isUserManaged: false, rules: { cluster: 'zk' } });
  });

  it('is written in version 2 for the lease of an automatic agent', async () => {
    const server = new FakeZooKeeper();
    const session = await openFakeSession(server);
    const { path } = await acquireAutomaticLease(session, '/lease', new AbortController().signal, { startedAt: '8' });
    expect(JSON.parse(server.text(path) ?? '')).toMatchObject({ version: 2, isAutomatic: true, startedAt: '8' });
  });

  it('is read as the record of a delivered file, in version 3', async () => {
    const server = new FakeZooKeeper();
    server.put('/target', { data: DELIVERED_FILE });
    const record = await readRecord(await openFakeSession(server), '/target');
    expect(record && appliedFormatOf(record)).toBe('dotenv');
  });

  it('is read as the owner of a lock, in version 2', () => {
    expect(readDeclaration(Buffer.from(LOCK_OWNER))).toMatchObject({ outerSession: '0x1f', jobContainer: 'migrate' });
  });
});

describe('the state of an agent', () => {
  const pathOf = useFolder();

  it('is read in version 2', async () => {
    await writeFile(pathOf('zk.json'), AGENT_STATE);
    const agents = new AgentStore({ XDG_STATE_HOME: pathOf('state') }, new FakeAgentProcesses());
    expect(await agents.read(pathOf('zk.json'))).toMatchObject({ pid: 7, isAutomatic: true, scope: { cluster: 'zk' } });
  });
});

describe('an export', () => {
  it('is read in version 2', () => {
    const parent = { path: '/', acl: [{ scheme: 'sasl', id: 'ops', permissions: ['read'] }], nextSequence: 7 };
    expect(parseLine(EXPORT_HEADER, 1)).toMatchObject({ type: 'header', root: '/app', parents: [parent] });
  });
});

describe('an export of logs', () => {
  const pathOf = useFolder();

  it('has version 2 with the log of a service, and can be replaced', async () => {
    const folder = await ExportFolder.create(pathOf('logs'));
    await folder.write('containers/web-1.txt', 'started\n');
    await folder.finish({ cluster: 'zk' });
    const index: unknown = JSON.parse(await readFile(pathOf('logs/export.json'), 'utf8'));
    expect(index).toEqual({ zkdExport: 2, cluster: 'zk', files: ['containers/web-1.txt', 'export.json'] });
    await expect(ExportFolder.check(folder.path)).resolves.toBeUndefined();
  });
});

describe('the manifest of a backup', () => {
  it('is read in version 3', () => {
    const { external } = parseManifest(Buffer.from(MANIFEST), 'zoo.tar.gz');
    expect(external?.requirements).toEqual(['login', 'tls']);
  });
});
