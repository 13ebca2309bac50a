// @module-tag long
import { beforeEach, describe, expect, it, afterEach } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import { runAgent, type AgentRules } from '../../../../src/services/registry/agent/agent.js';
import type { AgentLogEntry } from '../../../../src/services/registry/agent/agent-log.js';
import { agentLeasePath } from '../../../../src/services/registry/agent/leader-lease.js';
import { formatRecord, parseRecord } from '../../../../src/services/registry/records/records.js';
import { planRegisterOnce } from '../../../../src/services/registry/agent/register-once.js';
import type { ContainerSpec } from '../../../../src/engine/index.js';
import { createNode } from '../../../../src/znodes/index.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';

const RULES: AgentRules = {
  root: '/docker',
  advertise: 'network',
  isExplicit: false,
  tags: [],
  payload: 'none',
  resyncMs: 60_000,
  onExit: 'deregister',
};
const WEB = { 'zkd.service': 'web' };

let engine: FakeEngine;
let server: FakeZooKeeper;
let agents: { stop(): Promise<void> }[];
beforeEach(async () => {
  engine = new FakeEngine();
  engine.addImage('web:1', { exposes: [80] });
  engine.addImage('odd:1', { exposes: [80], stopSignal: 'SIGQUIT' });
  await engine.createNetwork({ name: 'app' });
  await engine.createNetwork({ name: 'back' });
  server = new FakeZooKeeper();
  agents = [];
});
afterEach(() => Promise.all(agents.map((agent) => agent.stop())));

function start(rules: Partial<AgentRules> = {}, automatic?: { readonly startedAt: string }) {
  const stop = new AbortController();
  const entries: AgentLogEntry[] = [];
  const sessions: ZooKeeperSession[] = [];
  const open = async (): Promise<ZooKeeperSession> => {
    const session = await openFakeSession(server);
    sessions.push(session);
    return session;
  };
  const log = (entry: AgentLogEntry): void => void entries.push(entry);
  const end = runAgent({ ...RULES, ...rules }, { engine, open, signal: stop.signal, log, automatic });
  end.catch(() => undefined);
  const agent = {
    entries,
    sessions,
    end,
    messages: (event: AgentLogEntry['event']) =>
      entries.filter((entry) => entry.event === event).map(({ message }) => message),
    async stop() {
      stop.abort(new ZkdError('terminated', 'stop'));
      await end.catch(() => undefined);
    },
  };
  agents.push(agent);
  return agent;
}

const WAIT = { timeout: 3000, interval: 5 };

async function run(name: string, spec: Partial<ContainerSpec> = {}): Promise<string> {
  const id = await engine.createContainer({ name, image: 'web:1', network: 'app', labels: WEB, ...spec });
  await engine.startContainer(id);
  return id;
}

/** Returns the records as sorted lines of `service/container address:port`. */
function registered(): string[] {
  const paths = server.tree.paths.filter((path) => /^\/docker\/[^/]+\/[^/]+$/.test(path));
  return paths
    .map((path) => {
      const { container, address, port } = parseRecord(path, Buffer.from(server.text(path) ?? ''));
      return `${path.split('/')[2] ?? ''}/${container?.name ?? '?'} ${address === null ? '-' : address.replace(/^172\.[\d.]+$/, 'IP')}:${port ?? '-'}`;
    })
    .sort();
}
const expectRecords = (...expected: string[]) => expect.poll(registered, WAIT).toEqual(expected);
const settled = () => new Promise((resolve) => setTimeout(resolve, 50));
const writes = (): string[] =>
  server.requests
    .filter(({ method }) => ['create', 'set', 'delete'].includes(method))
    .map(({ method, path }) => `${method} ${path}`);

describe('an agent', () => {
  it('registers running containers and those that start later, and no others', async () => {
    await run('web-1');
    await engine.createContainer({ name: 'web-0', image: 'web:1', network: 'app', labels: WEB });
    await run('silent', { labels: {} });
    await run('member', { labels: { 'zkd.schema': '1', 'zkd.service': 'member' } });
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    await run('api', { labels: { SERVICE_NAME: 'api' } });
    await expectRecords('api/api IP:80', 'web/web-1 IP:80');
    expect(agent.messages('leading')).toEqual(['Registering the containers of fake-host below /docker']);
    expect(agent.messages('registered')).toHaveLength(2);
    const id = engine.container('web-1').id;
    expect(server.tree.stat(`/docker/web/${id.slice(0, 12)}-80`)?.ephemeralOwner).toBe(agent.sessions[0]?.id);
  });

  it('removes a record as soon as its container gets its stop signal, but not for other signals', async () => {
    const id = await run('web-1');
    const odd = await run('odd-1', { image: 'odd:1' });
    start();
    await expectRecords('web/odd-1 IP:80', 'web/web-1 IP:80');
    await engine.killContainer(id, 'USR1');
    await engine.killContainer(odd, 'WINCH');
    await settled();
    expect(registered()).toEqual(['web/odd-1 IP:80', 'web/web-1 IP:80']);
    // The container gets its stop signal, but keeps running for now.
    engine.emitEvent(id, 'kill', { signal: '15' });
    await expectRecords('web/odd-1 IP:80');
    expect(engine.container(id).state).toBe('running');
    await engine.stopContainer(id, { timeoutMs: 10 });
    await engine.killContainer(odd, 'QUIT');
    await expectRecords();
    await engine.startContainer(id);
    await expectRecords('web/web-1 IP:80');
    await engine.removeContainer(id, { force: true });
    await expectRecords();
  });

  it('removes a record when its container has exited, because podman reports no stop signal', async () => {
    const id = await run('web-1');
    start();
    await expectRecords('web/web-1 IP:80');
    engine.exit(id, 143);
    await expectRecords();
  });

  it('requires a successful health check, unless a label disables that', async () => {
    const one = await run('web-1');
    const other = await run('web-2', { labels: { ...WEB, 'zkd.health': 'ignore' } });
    engine.setHealth(one, 'starting');
    engine.setHealth(other, 'unhealthy');
    start();
    await expectRecords('web/web-2 IP:80');
    engine.setHealth(one, 'healthy');
    await expectRecords('web/web-1 IP:80', 'web/web-2 IP:80');
    engine.setHealth(one, 'unhealthy');
    await expectRecords('web/web-2 IP:80');
  });

  it('follows pauses, renames and network changes', async () => {
    const id = await run('web-1', { labels: { ...WEB, 'zkd.network': 'back' } });
    const agent = start();
    await expect.poll(() => agent.messages('problem'), WAIT).toEqual(['web-1: it has no address on network "back"']);
    await engine.connectNetwork('back', id);
    await expectRecords('web/web-1 IP:80');
    await engine.pauseContainer(id);
    await expectRecords();
    await engine.unpauseContainer(id);
    await expectRecords('web/web-1 IP:80');
    await engine.renameContainer(id, 'web-one');
    await expectRecords('web/web-one IP:80');
    await engine.disconnectNetwork('back', id);
    await expectRecords();
  });

  it('finds changes without an event at a resync, and writes nothing if nothing has changed', async () => {
    const id = await run('web-1');
    const agent = start({ resyncMs: 20 });
    await expectRecords('web/web-1 IP:80');
    const before = writes().length;
    await new Promise((resolve) => setTimeout(resolve, 150));
    expect(writes().slice(before)).toEqual([]);
    // Change the state without an event.
    engine.container(id).health = 'unhealthy';
    await expectRecords();
    engine.container(id).health = 'healthy';
    await expectRecords('web/web-1 IP:80');
    server.remove(`/docker/web/${id.slice(0, 12)}-80`);
    await expectRecords('web/web-1 IP:80');
    expect(agent.messages('problem')).toEqual([]);
  });

  it('registers again in a new session after the old one has expired', async () => {
    await run('web-1');
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    const [first] = agent.sessions;
    if (first) server.expire(first);
    await expectRecords('web/web-1 IP:80');
    expect(agent.sessions).toHaveLength(2);
    expect(agent.messages('session')).toHaveLength(1);
    await run('web-2');
    await expectRecords('web/web-1 IP:80', 'web/web-2 IP:80');
  });

  it('waits while ZooKeeper is unavailable, and reports that once', async () => {
    const id = await run('web-1');
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    server.unreachable = 'nobody there';
    const [first] = agent.sessions;
    if (first) server.expire(first);
    await expect.poll(() => agent.messages('connection'), WAIT).toEqual(['nobody there; trying again']);
    await engine.killContainer(id, 'KILL');
    await run('web-2');
    server.unreachable = undefined;
    await expectRecords('web/web-2 IP:80');
  });

  it('retries a request that ZooKeeper did not respond to', async () => {
    const agent = start();
    await expect.poll(() => agent.messages('leading'), WAIT).toHaveLength(1);
    server.failNext('create', 'connection-lost', { path: '/docker' });
    await run('web-1');
    await expectRecords('web/web-1 IP:80');
  });

  it('removes the record of a container that was removed during a ZooKeeper outage, and reports the outage', async () => {
    const one = await run('web-1');
    const other = await run('web-2');
    const agent = start();
    await expectRecords('web/web-1 IP:80', 'web/web-2 IP:80');
    server.failNext('delete', 'connection-lost');
    await engine.removeContainer(one, { force: true });
    await expectRecords('web/web-2 IP:80');
    // The request is applied, but the response is lost.
    server.failNext('delete', 'connection-lost', { applied: true });
    await engine.removeContainer(other, { force: true });
    await expectRecords();
    await expect.poll(() => agent.messages('deregistered'), WAIT).toHaveLength(2);
    await expect.poll(() => agent.messages('connection').at(-1), WAIT).toBe('ZooKeeper is responding again');
    expect(agent.messages('connection')[0]).toContain('trying again');
  });

  it('subscribes again when the event stream breaks, and finds the changes that it missed', async () => {
    const ended = await run('web-1');
    const removed = await run('web-0');
    const agent = start();
    await expectRecords('web/web-0 IP:80', 'web/web-1 IP:80');
    engine.failNext('listContainers', new ZkdError('engine-unavailable', 'the engine is away'));
    engine.container(ended).state = 'exited';
    engine.breakEvents();
    await engine.removeContainer(removed, { force: true });
    await expectRecords();
    expect(agent.messages('engine')).toEqual([
      expect.stringContaining('the records are left unchanged') as string,
      'The engine is responding again',
    ]);
    await run('web-2');
    await expectRecords('web/web-2 IP:80');
  });

  it('moves to the lease of an engine that has replaced its own', async () => {
    await run('web-1');
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    const countLeases = (id: string): number =>
      server.tree.paths.filter((path) => path.startsWith(`${agentLeasePath(id, RULES.root)}/`)).length;
    const { id: oldId } = engine.identity;
    engine.identity = { id: 'OTHER:ENGINE', name: 'other-host' };
    engine.breakEvents();
    await expect.poll(() => agent.messages('leading').at(-1), WAIT).toContain('other-host');
    expect([countLeases(oldId), countLeases('OTHER:ENGINE')]).toEqual([0, 1]);
    expect(agent.messages('engine').join()).toContain('OTHER:ENGINE');
    await expectRecords('web/web-1 IP:80');
  });

  it('takes over the records of a killed agent, and removes the obsolete ones', async () => {
    const id = await run('web-1');
    const dead = await openFakeSession(server);
    const leave = async (container: string, containerId: string, engineId: string): Promise<void> => {
      const path = `/docker/web/${containerId.slice(0, 12)}-80`;
      const place = {
        service: 'web',
        id: 'x',
        address: '172.20.0.9',
        port: 80,
        registeredAtMs: 1,
        tags: [],
        metadata: {},
        weight: 1,
      };
      const about = {
        container: { id: containerId, name: container, image: 'web:1' },
        engine: { id: engineId, name: 'h' },
      };
      await createNode(dead, {
        path,
        parents: true,
        mode: 'ephemeral',
        data: Buffer.from(formatRecord({ ...place, ...about, payload: 'none', isAgentManaged: true })),
      });
    };
    await leave('web-1', id, 'FAKE:ENGINE');
    await leave('gone', 'a'.repeat(64), 'FAKE:ENGINE');
    await leave('elsewhere', 'b'.repeat(64), 'OTHER:ENGINE');
    const agent = start();
    await expectRecords('web/elsewhere IP:80', 'web/web-1 IP:80');
    expect(agent.messages('deregistered')).toEqual([`web/${'a'.repeat(12)}-80: gone`]);
    // The killed agent's session finally expires, which must not remove the new record.
    server.expire(dead);
    expect(registered()).toEqual(['web/web-1 IP:80']);
    expect(server.tree.stat(`/docker/web/${id.slice(0, 12)}-80`)?.ephemeralOwner).toBe(agent.sessions[0]?.id);
  });

  it('stands by while another agent is the leader, and then takes over', async () => {
    await run('web-1');
    const one = start();
    await expectRecords('web/web-1 IP:80');
    const other = start();
    await expect.poll(() => other.messages('standing-by'), WAIT).toHaveLength(1);
    expect(other.messages('standing-by')[0]).toMatch(/another agent.*process \d+ on /i);
    await one.stop();
    expect(one.messages('stopped')).toEqual(['Stopped; records removed: 1']);
    await expect.poll(() => other.messages('registered'), WAIT).toHaveLength(1);
    await expectRecords('web/web-1 IP:80');
  });

  it('leaves the records to the next agent with --on-exit keep', async () => {
    await run('web-1');
    const one = start({ onExit: 'keep' });
    await expectRecords('web/web-1 IP:80');
    await one.stop();
    expect(registered()).toEqual(['web/web-1 IP:80']);
    const next = start();
    await expect.poll(() => next.messages('registered'), WAIT).toHaveLength(1);
    expect(next.messages('standing-by')).toEqual([]);
    const [first] = one.sessions;
    if (first) server.expire(first);
    await settled();
    expect(registered()).toEqual(['web/web-1 IP:80']);
  });

  it('warns if a label selects a payload that other clients cannot read', async () => {
    const id = await run('web-1', { labels: { ...WEB, 'zkd.payload': 'spring' } });
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    await expect
      .poll(() => agent.messages('problem'), WAIT)
      .toEqual([
        'web-1: Curator clients without Spring Cloud cannot read the records of "web", because they have the Spring payload',
      ]);
    expect(server.text(`/docker/web/${id.slice(0, 12)}-80`)).toContain('"instance_status":"UP"');
  });

  it('gives an id that two containers request to the first, and to the second when the first is gone', async () => {
    const labels = { ...WEB, 'zkd.id': 'one' };
    const first = await run('web-1', { labels });
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    await run('web-2', { labels });
    await expect
      .poll(() => agent.messages('problem'), WAIT)
      .toEqual(['web-2: Another instance is registered as "/docker/web/one"; the id comes from the label zkd.id']);
    await engine.killContainer(first, 'KILL');
    await expectRecords('web/web-2 IP:80');
  });

  it('does not change the records of other programs', async () => {
    server.put('/docker/web/one', { data: 'somebody else’s' });
    server.put('/docker/web/two', {
      data: JSON.stringify({ name: 'x', address: '1.2.3.4', port: 1, serviceType: 'DYNAMIC' }),
    });
    await run('web-1', { labels: { ...WEB, 'zkd.id': 'one' } });
    const agent = start();
    await expect.poll(() => agent.messages('problem'), WAIT).toHaveLength(1);
    await expectRecords('web/? -:-', 'web/? 1.2.3.4:1');
  });
});

describe('a single pass', () => {
  const once = async (rules: Partial<AgentRules> = {}) => {
    const session = await openFakeSession(server);
    try {
      const plan = await planRegisterOnce({ ...RULES, ...rules }, engine, session);
      return await plan.apply();
    } finally {
      await session.close();
    }
  };

  it('writes persistent records, and only those that differ', async () => {
    const id = await run('web-1');
    const gone = await run('web-2');
    expect(await once()).toMatchObject({
      registered: 2,
      changes: [{ type: 'registered' }, { type: 'registered' }],
      problems: [],
    });
    expect(registered()).toEqual(['web/web-1 IP:80', 'web/web-2 IP:80']);
    const before = server.text(`/docker/web/${id.slice(0, 12)}-80`);
    expect(await once()).toEqual({ registered: 2, changes: [], problems: [], notes: [] });
    expect(server.text(`/docker/web/${id.slice(0, 12)}-80`)).toBe(before);
    await engine.removeContainer(gone, { force: true });
    await engine.renameContainer(id, 'web-one');
    expect((await once()).changes).toMatchObject([
      { type: 'changed', container: 'web-one' },
      { type: 'deregistered', container: 'web-2' },
    ]);
    expect(registered()).toEqual(['web/web-one IP:80']);
  });

  it('is rejected while an agent is running, and an agent takes over its records', async () => {
    const id = await run('web-1');
    await once();
    const agent = start();
    await expect.poll(() => server.tree.stat(`/docker/web/${id.slice(0, 12)}-80`)?.ephemeralOwner, WAIT).toMatch(/^0x/);
    expect(await failureOf(once())).toMatchObject({ code: 'conflict' });
    await agent.stop();
    expect(registered()).toEqual([]);
    expect((await once()).registered).toBe(1);
  });
});

it('an agent that stops during an outage does not report its records as removed', async () => {
  await run('web-1');
  const agent = start();
  await expectRecords('web/web-1 IP:80');
  for (const session of agent.sessions) server.disconnect(session);
  await agent.stop();
  expect(agent.messages('stopped')).toEqual([expect.stringContaining('may stay')]);
});

describe('an agent with secret variables', () => {
  const recordOf = (id: string): string => server.text(`/docker/web/${id.slice(0, 12)}-80`) ?? '';
  const metadataOf = (id: string) => parseRecord('/docker/web/id', Buffer.from(recordOf(id))).metadata;

  it('takes metadata only from labels', async () => {
    const env = { SERVICE_ROLE_KEY: 'hidden', SERVICE_80_PW: 'hidden', SERVICE_TAGS: 'token=c' };
    const id = await run('web-1', { env, labels: { ...WEB, SERVICE_TOKEN: 'd', 'zkd.metadata.secret': 'e' } });
    const agent = start();
    await expectRecords('web/web-1 IP:80');
    expect(metadataOf(id)).toEqual({ token: 'd', secret: 'e' });
    expect(recordOf(id)).toContain('token=c');
    expect(recordOf(id) + JSON.stringify(agent.entries)).not.toContain('hidden');
    expect(agent.messages('problem')).toEqual([]);
  });

  it('corrects the record of an earlier release', async () => {
    const id = await run('web-1', { env: { SERVICE_PASSWORD: 'hidden' } });
    await (await planRegisterOnce(RULES, engine, await openFakeSession(server))).apply();
    const data = recordOf(id).replace('"metadata":{}', '"metadata":{"password":"hidden"}');
    await (await openFakeSession(server)).set(`/docker/web/${id.slice(0, 12)}-80`, Buffer.from(data));
    expect(metadataOf(id)).toEqual({ password: 'hidden' });
    const agent = start();
    await expect.poll(() => agent.messages('changed'), WAIT).toHaveLength(1);
    expect(metadataOf(id)).toEqual({});
  });
});

describe('an automatic agent', () => {
  const FILTER = ['network=app'];
  const startAutomatic = (startedAt = '1') => start({ filter: FILTER }, { startedAt });
  const readRules = async () => server.text(agentLeasePath((await engine.identify()).id, '/docker')) ?? '';
  const registerOnce = async () => (await planRegisterOnce(RULES, engine, await openFakeSession(server))).apply();

  it('stores no rules, and leaves its records to an agent that queues', async () => {
    await run('one');
    const automatic = startAutomatic();
    await expectRecords('web/one IP:80');
    expect(await readRules()).toBe('');
    const own = start();
    await automatic.end;
    expect(automatic.sessions.map(({ state }) => state)).toEqual(['connected']);
    await run('two');
    await expectRecords('web/one IP:80', 'web/two IP:80');
    expect(own.entries.filter(({ level }) => level === 'warning')).toEqual([]);
    expect(await readRules()).not.toBe('');
  });

  it("leaves instead of standing by for the user's agent, and after one whose tags it cannot repeat", async () => {
    await run('one');
    const own = start({ tags: ['canary'] });
    await expectRecords('web/one IP:80');
    await startAutomatic().end;
    await own.stop();
    await startAutomatic().end;
    expect(registered()).toEqual([]);
  });

  it('selects the containers of the last agent, and leaves its rules as they are', async () => {
    await run('labelled', { network: 'back' });
    await run('plain', { labels: {}, ports: [{ containerPort: 80, hostPort: 8080, hostAddress: '0.0.0.0' }] });
    await run('other');
    const own = start({ filter: ['name=labelled|plain'] });
    await expectRecords('web/labelled IP:80', 'web/plain IP:80');
    await own.stop();
    const rules = await readRules();
    const automatic = start({ filter: FILTER, isExplicit: true }, { startedAt: '1' });
    await expectRecords('web/labelled IP:80', 'web/plain IP:80');
    expect(await readRules()).toBe(rules);
    start({ filter: ['name=other'] });
    await automatic.end;
    await expectRecords('web/other IP:80');
  });

  it('keeps the records of a single pass persistent, also across a restart of their container', async () => {
    const restarted = await run('restarted');
    await run('steady');
    await registerOnce();
    await run('later');
    const automatic = startAutomatic();
    await expectRecords('web/later IP:80', 'web/restarted IP:80', 'web/steady IP:80');
    await engine.stopContainer(restarted);
    await expectRecords('web/later IP:80', 'web/steady IP:80');
    await engine.startContainer(restarted);
    await expectRecords('web/later IP:80', 'web/restarted IP:80', 'web/steady IP:80');
    await automatic.stop();
    expect(registered()).toEqual(['web/restarted IP:80', 'web/steady IP:80']);
  });

  it('removes the record of a single pass only if its container is out of service', async () => {
    const stopped = await run('stopped');
    await run('unselected', { network: 'back' });
    await registerOnce();
    await engine.stopContainer(stopped);
    await (await openFakeSession(server)).set(agentLeasePath((await engine.identify()).id, '/docker'), Buffer.alloc(0));
    startAutomatic();
    await expectRecords('web/unselected IP:80');
  });

  it("does not take the place of the user's agent while that restarts behind its old session", async () => {
    await run('one');
    const lease = `${agentLeasePath((await engine.identify()).id, '/docker')}/turn-`;
    await registerOnce();
    const killed = await openFakeSession(server);
    await killed.create(lease, Buffer.from('{"host":"a","pid":1}'), { mode: 'ephemeral-sequential' });
    const own = start();
    await expect.poll(() => own.messages('standing-by'), WAIT).toHaveLength(1);
    await startAutomatic().end;
    await killed.close();
    await expect.poll(() => own.messages('leading'), WAIT).toHaveLength(1);
  });

  it('is the only one left if two start at the same time', async () => {
    const pair = ['1', '2'].map(startAutomatic);
    await Promise.race(pair.map(({ end }) => end));
    await run('one');
    await expectRecords('web/one IP:80');
  });

  it('is replaced by a single pass', async () => {
    await run('one');
    const automatic = startAutomatic();
    await expectRecords('web/one IP:80');
    expect(await registerOnce()).toMatchObject({ registered: 1, problems: [] });
    await automatic.end;
  });
});
