import { describe, expect, it } from 'vitest';
import { checkHoldersGone, removeHolder, assessHolder } from '../../../../src/services/recipes/inspect/break-lock.js';
import type { QueuedNode } from '../../../../src/services/recipes/inspect/contender.js';
import { inspectLock } from '../../../../src/services/recipes/inspect/inspect.js';
import type { ClientContainer, Clients, DeclaredOwner, SessionsView } from '../../../../src/servers/sessions/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { curator } from '../../../support/contender-names.js';
import { failureOf } from '../../../support/failure-of.js';

const ID = 'a'.repeat(64);
const SINCE = '2026-01-01T12:00:00.000Z';
const HOLDER = { node: '/lock/n', session: '0x1', since: SINCE, position: 0 } as unknown as QueuedNode;
const DECLARED: DeclaredOwner = { host: 'a', pid: 7, container: ID, job: null };

const container: ClientContainer = {
  id: ID,
  name: 'job-1',
  image: 'job:1',
  service: null,
  state: 'exited',
  addresses: [],
  startedAtMs: Date.parse('2026-01-01T11:00:00Z'),
  finishedAtMs: Date.parse('2026-01-01T12:30:00Z'),
  networkOf: null,
  hostname: null,
};
const clientsOf = (...containers: Partial<ClientContainer>[]): Clients => ({
  containers: containers.map((overrides) => ({ ...container, ...overrides })),
  gateways: [],
});
const VIEW: SessionsView = {
  connections: new Map(),
  timeouts: new Map([['0x1', 30_000]]),
  expiries: new Map(),
  ephemerals: null,
  watches: null,
  failures: [],
  isComplete: true,
  nowMs: 0,
};
const connection = {
  session: '0x1',
  address: '172.18.0.9:1',
  timeoutMs: null,
  establishedAtMs: null,
  lastOperation: null,
  member: 1,
};

/** Assesses a holder that is certainly gone, except for the facts that a test overrides. */
const assess = (
  overrides: {
    holder?: Partial<QueuedNode>;
    declared?: DeclaredOwner | null;
    view?: Partial<SessionsView>;
    clients?: Clients | null;
  } = {},
) =>
  assessHolder(
    { ...HOLDER, ...overrides.holder },
    overrides.declared === undefined ? DECLARED : overrides.declared,
    { ...VIEW, ...overrides.view },
    overrides.clients === null ? undefined : (overrides.clients ?? clientsOf({})),
  );

describe('a holder', () => {
  it.each(['exited', 'dead'])('is gone if its container is %s and its session has no connection', (state) => {
    expect(assess({ clients: clientsOf({ state }) })).toEqual({
      isGone: true,
      why: 'container "job-1" has exited, and its session has no connection',
    });
  });

  it.each<[string, Parameters<typeof assess>[0], RegExp]>([
    ['its znode belongs to no session', { holder: { session: null } }, /no session/],
    ['a member has not listed its connections', { view: { isComplete: false } }, /not every member/],
    [
      'its session is connected from any address',
      { view: { connections: new Map([['0x1', connection]]) } },
      /from 172.18.0.9:1/,
    ],
    ['it has not declared itself', { declared: null }, /does not name a container/],
    ['it declares only its host', { declared: { ...DECLARED, container: null } }, /does not name a container/],
    [
      'a process outside any container runs its job, which still exists',
      { declared: { ...DECLARED, container: null, jobContainer: 'job-1' } },
      /its container "job-1" still exists/,
    ],
    [
      'a process outside any container runs its job, which is not on this engine',
      { declared: { ...DECLARED, container: null, jobContainer: 'migrate' } },
      /cannot check the process that runs container "migrate"/,
    ],
    ['no engine was queried', { clients: null }, /no container engine/],
    ['the engine does not know its container', { clients: clientsOf({ id: 'b'.repeat(64) }) }, /is not on this engine/],
    ...['running', 'paused', 'restarting', 'created', 'removing', null].map(
      (state) =>
        [`its container is ${state}`, { clients: clientsOf({ state }) }, /"job-1" is /] as [
          string,
          Parameters<typeof assess>[0],
          RegExp,
        ],
    ),
    [
      'its container ended before it queued',
      { clients: clientsOf({ finishedAtMs: Date.parse(SINCE) - 1 }) },
      /exited before the holder joined/,
    ],
    [
      'the exit time of its container is unknown',
      { clients: clientsOf({ finishedAtMs: null }) },
      /exited before the holder joined/,
    ],
    [
      'another container shares its network, by name',
      { clients: clientsOf({}, { id: 'b', name: 'side', state: 'running', networkOf: 'job-1' }) },
      /"side" runs in the same network/,
    ],
    [
      'another container shares its network, by id',
      { clients: clientsOf({}, { id: 'b', name: 'side', state: 'paused', networkOf: ID }) },
      /"side" runs in the same network/,
    ],
  ])('counts as alive if %s', (_, overrides, why) => {
    expect(assess(overrides)).toEqual({ isGone: false, why: expect.stringMatching(why) as string });
  });

  it('is gone if a container that shared its network has also exited', () => {
    expect(assess({ clients: clientsOf({}, { id: 'b', name: 'side', networkOf: ID }) }).isGone).toBe(true);
  });
});

describe('breaking a lock', () => {
  const alive = { holder: HOLDER, evidence: { isGone: false, why: 'it lives' } };
  const gone = { holder: HOLDER, evidence: { isGone: true, why: 'it does not' } };

  it('is refused while any holder may be alive, and the error suggests --force', async () => {
    expect(await failureOf(() => checkHoldersGone('/lock', [gone, alive]))).toMatchObject({
      code: 'refused',
      details: { flag: '--force', holders: [{ node: '/lock/n', session: '0x1', why: 'it lives' }] },
      suggestions: ['zkd lock inspect /lock', 'zkd lock break /lock --force'],
    });
    expect(() => checkHoldersGone('/lock', [gone])).not.toThrow();
  });

  /** Creates a lock with a holder in its own session, and inspects it. */
  async function held() {
    const server = new FakeZooKeeper();
    server.put('/lock');
    const owner = await openFakeSession(server);
    const session = await openFakeSession(server);
    const node = `/lock/${curator.mutex(0)}`;
    await owner.create(node, Buffer.from('me'), { mode: 'ephemeral' });
    const [holder = HOLDER] = (await inspectLock(session, '/lock')).state.holders;
    return { server, owner, session, node, holder };
  }

  it('removes the inspected node', async () => {
    const { server, session, node, holder } = await held();
    expect(await removeHolder(session, holder)).toBe(true);
    expect(server.text(node)).toBeUndefined();
  });

  it('does nothing if the node has disappeared, even just before the delete', async () => {
    const { server, owner, session, holder } = await held();
    server.onRequest = ({ method }) => {
      if (method === 'delete') server.expire(owner);
    };
    expect([await removeHolder(session, holder), await removeHolder(session, holder)]).toEqual([false, false]);
  });

  it('keeps a node that now belongs to another session', async () => {
    const { server, owner, session, node, holder } = await held();
    server.expire(owner);
    const next = await openFakeSession(server);
    await next.create(node, Buffer.from('another'), { mode: 'ephemeral' });
    expect(await failureOf(removeHolder(session, holder))).toMatchObject({ code: 'conflict' });
    expect(server.text(node)).toBe('another');
  });

  it.each([
    ['another session has created in the same millisecond', { session: '0x2' }],
    ['the same session has created again', { since: '2020-01-01T00:00:00.000Z' }],
  ])('keeps a node that %s', async (_, inspected) => {
    const { server, session, node, holder } = await held();
    expect(await failureOf(removeHolder(session, { ...holder, ...inspected }))).toMatchObject({ code: 'conflict' });
    expect(server.text(node)).toBe('me');
  });

  it('keeps a node that is written just before the delete', async () => {
    const { server, session, node, holder } = await held();
    server.onRequest = ({ method }) => {
      if (method === 'delete') server.put(node, { data: 'still here' });
    };
    expect(await failureOf(removeHolder(session, holder))).toMatchObject({
      code: 'conflict',
      details: { reason: 'bad-version' },
    });
    expect(server.text(node)).toBe('still here');
  });
});
