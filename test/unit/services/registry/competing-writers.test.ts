/** zkd leaves alone what another engine, session or release has written, even just before its own write. */
import { beforeEach, describe, expect, it } from 'vitest';
import { acquireLease, agentLeasePath } from '../../../../src/services/registry/agent/leader-lease.js';
import { readAgentRecords, RecordReconciler } from '../../../../src/services/registry/agent/record-reconciler.js';
import { planRegisterOnce } from '../../../../src/services/registry/agent/register-once.js';
import { planRegistration } from '../../../../src/services/registry/agent/register.js';
import { planDrainMark } from '../../../../src/services/registry/records/drain-records.js';
import { joinContainers } from '../../../../src/services/registry/records/join-containers.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../../src/services/registry/records/records.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession, type FakeMethod } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';

const ROOT = '/docker';
const PATH = '/docker/web/main';
const RECORD: ZkdRecord = {
  service: 'web',
  id: 'main',
  address: '10.0.0.1',
  port: 80,
  registeredAtMs: 1000,
  payload: 'none',
  tags: [],
  metadata: {},
  weight: 1,
  container: { id: 'a'.repeat(64), name: 'web-1', image: 'web:1' },
  engine: { id: 'local', name: 'host-1' },
  isAgentManaged: true,
};

const formatOther = (changes: Partial<ZkdRecord> = {}): string =>
  formatRecord({ ...RECORD, container: { id: 'b'.repeat(64), name: 'web-2', image: 'web:1' }, ...changes });
const OF_OTHER_ENGINE = formatOther({ engine: { id: 'remote', name: 'host-2' } });

let server: FakeZooKeeper;
let session: ZooKeeperSession;
beforeEach(async () => {
  server = new FakeZooKeeper();
  session = await openFakeSession(server);
});

const readRecords = () => readAgentRecords(session, ROOT, RECORD.engine.id);

/** Lets another client write the record just before the next request of this kind. */
function writeBefore(method: FakeMethod, data: string): void {
  server.onRequest = (request) => {
    if (request.method !== method || request.path !== PATH) return;
    server.onRequest = () => undefined;
    server.put(PATH, { data });
  };
}

describe('an agent', () => {
  const createReconciler = (mode: 'ephemeral' | 'persistent' = 'ephemeral'): RecordReconciler =>
    new RecordReconciler(session, { mode, engineId: RECORD.engine.id, onChange: () => undefined });
  const register = (reconciler = createReconciler()): Promise<string[]> =>
    reconciler.reconcile(RECORD.container.id, [{ path: PATH, record: RECORD }]);

  it.each([
    ['the agent of another engine', OF_OTHER_ENGINE],
    ['containers register', formatOther({ isAgentManaged: false })],
  ])('reports a conflict, and leaves the record, if %s has used the same id', async (_, data) => {
    server.put(PATH, { data });
    expect(await register()).toEqual([expect.stringContaining(PATH)]);
    expect(server.text(PATH)).toBe(data);
  });

  it.each([
    ['ephemeral', 'delete'],
    ['persistent', 'set'],
  ] as const)('with %s records does not take over one that is rewritten before its %s', async (mode, method) => {
    server.put(PATH, { data: formatOther() });
    writeBefore(method, OF_OTHER_ENGINE);
    expect(await register(createReconciler(mode))).toHaveLength(1);
    expect(server.text(PATH)).toBe(OF_OTHER_ENGINE);
  });

  it('drops the unknown fields of another container when it takes over a record', async () => {
    server.put(PATH, { data: formatOther({ unknown: { version: 1, rack: 'r1' } }) });
    expect(await register()).toEqual([]);
    expect(server.text(PATH)).not.toContain('rack');
  });

  it('gives up a record that another session has recreated', async () => {
    const reconciler = createReconciler();
    await register(reconciler);
    const other = await openFakeSession(server);
    await other.delete(PATH);
    await other.create(PATH, Buffer.from(OF_OTHER_ENGINE), { mode: 'ephemeral' });
    expect(await reconciler.verify()).toEqual([RECORD.container.id]);
  });

  it('does not take a record of containers register for a leftover', async () => {
    server.put(PATH, { data: formatOther({ isAgentManaged: false }) });
    await createReconciler().clearLeftovers(await readRecords());
    expect(server.text(PATH)).toBeDefined();
  });

  it('keeps a leftover that is rewritten before its delete', async () => {
    server.put(PATH, { data: formatOther() });
    writeBefore('delete', OF_OTHER_ENGINE);
    await createReconciler().clearLeftovers(await readRecords());
    expect(server.text(PATH)).toBe(OF_OTHER_ENGINE);
  });

  it('clears the leftover of another session, but not a record that its own session has just written', async () => {
    await register();
    const other = await openFakeSession(server);
    await other.create('/docker/web/old', Buffer.from(formatOther()), { mode: 'ephemeral' });
    await createReconciler().clearLeftovers(await readRecords());
    expect(await session.children('/docker/web')).toMatchObject({ children: ['main'] });
  });

  it('with --once fails if another agent has taken the lease since the plan', async () => {
    const engine = new FakeEngine();
    const rules = { root: ROOT, advertise: 'network', isExplicit: true, tags: [], payload: 'none' } as const;
    const plan = await planRegisterOnce(rules, engine, session);
    const { id } = await engine.identify();
    await acquireLease(
      await openFakeSession(server),
      agentLeasePath(id, ROOT),
      new AbortController().signal,
      () => undefined,
    );
    expect(await failureOf(plan.apply())).toMatchObject({ code: 'conflict' });
  });
});

it('a repeated registration does not replace a record that is rewritten before its delete', async () => {
  const engine = new FakeEngine();
  engine.addImage('web:1');
  await engine.createNetwork({ name: 'app' });
  await engine.startContainer(await engine.createContainer({ name: 'web-1', image: 'web:1', network: 'app' }));
  const request = { ...RECORD, port: 80, root: ROOT, advertise: 'network', isPersistent: true } as const;
  const plan = await planRegistration(session, engine, 'web-1', request);
  await plan.apply();
  writeBefore('delete', OF_OTHER_ENGINE);
  expect(await failureOf(plan.apply())).toMatchObject({ code: 'conflict' });
  expect(server.text(PATH)).toBe(OF_OTHER_ENGINE);
});

describe('a drain', () => {
  async function drain(): Promise<void> {
    server.put(PATH, { data: formatRecord(RECORD) });
    const registrations = joinContainers(await readRecords(), undefined);
    const change = { containerId: RECORD.container.id, registrations, mark: 'drained' } as const;
    const plan = await planDrainMark(session, { engine: RECORD.engine, containers: [] }, change);
    await plan.apply();
  }

  it('keeps the address that an agent writes meanwhile', async () => {
    writeBefore('set', formatRecord({ ...RECORD, address: '10.0.0.2' }));
    await drain();
    const { data } = await session.get(PATH);
    expect(parseRecord(PATH, data)).toMatchObject({ address: '10.0.0.2', isDrained: true });
  });

  it('does not change the record that a newer zkd writes meanwhile', async () => {
    const newer = formatRecord({ ...RECORD, unknown: { version: 3 } });
    writeBefore('set', newer);
    expect(await failureOf(drain())).toMatchObject({ details: { reason: 'newer-format' } });
    expect(server.text(PATH)).toBe(newer);
  });
});
