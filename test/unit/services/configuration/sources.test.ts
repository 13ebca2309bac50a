import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  followSources,
  readSources,
  type SourcesRequest,
} from '../../../../src/services/configuration/templates/sources.js';
import type { Sources } from '../../../../src/services/configuration/templates/template-data.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useQuickTime();

const KEYS = '{{#each (ls "app")}}{{value}}{{/each}}';
const SERVICES = '{{#each (services "web")}}{{id}}{{/each}}';

let server: FakeZooKeeper;
let sessions: ZooKeeperSession[];
let controller: AbortController;
let connections: boolean[];
beforeEach(() => {
  server = new FakeZooKeeper();
  sessions = [];
  controller = new AbortController();
  connections = [];
  server.put('/config/app/a', { data: 'one' });
  register('web-1');
});
afterEach(() => controller.abort());

function register(id: string): void {
  server.put(`/docker/web/${id}`, {
    data: JSON.stringify({ name: 'web', address: '10.0.0.1', port: 80, registrationTimeUTC: 1 }),
  });
}

/** Follows the sources, and returns the values and the instance ids of each update. */
function follow(templates: SourcesRequest['templates'], settleMs = 10) {
  const open = async (): Promise<ZooKeeperSession> => {
    const session = await openFakeSession(server);
    sessions.push(session);
    return session;
  };
  const onConnection = (isThere: boolean): void => void connections.push(isThere);
  const context = { open, signal: controller.signal, onConnection };
  const followed = followSources(context, { templates, root: '/config', registry: '/docker', env: {}, settleMs });
  const words = ({ configuration, services }: Sources): string =>
    [
      [...configuration.keys.values()].map(({ value }) => value.toString()),
      services.get('web')?.map(({ id }) => id) ?? [],
    ]
      .map((all) => all.join(','))
      .join(' | ');
  return { next: async () => words((await followed.next()).value), end: () => followed.return(undefined as never) };
}

describe('the data for templates', () => {
  it('is yielded at the start, and again after each change of keys or services', async () => {
    const { next, end } = follow([KEYS, SERVICES]);
    expect(await next()).toBe('one | web-1');
    register('web-2');
    expect(await next()).toBe('one | web-1,web-2');
    server.put('/config/app/a', { data: 'two' });
    expect(await next()).toBe('two | web-1,web-2');
    await end();
    expect(server.clients).toEqual([]);
  });

  it('has the line breaks of registrations escaped, because anyone can write them', async () => {
    const record = { host: '10.0.0.1', port: 80, labels: { team: 'a\nlisten admin' } };
    server.put('/docker/web/web-1', { data: JSON.stringify(record) });
    const request = { templates: [SERVICES], root: '/config', registry: '/docker', env: {} };
    const { services } = await readSources(await openFakeSession(server), request);
    expect(services.get('web')).toMatchObject([{ metadata: { team: 'a\\u000alisten admin' } }]);
  });

  it('lists the unreadable parts of the registry while they are unreadable', async () => {
    const acl = [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] as const;
    server.put('/docker/web/web-2', { acl });
    const context = { open: () => openFakeSession(server), signal: controller.signal };
    const request = { templates: [SERVICES], root: '/config', registry: '/docker', env: {} };
    const denied = { root: '/docker', denied: ['/docker/web/web-2'] };
    expect((await readSources(await context.open(), request)).registry).toEqual(denied);
    const followed = followSources(context, { ...request, settleMs: 10 });
    expect((await followed.next()).value.registry).toEqual(denied);
    server.remove('/docker/web/web-2');
    expect((await followed.next()).value.registry).toEqual({ root: '/docker', denied: [] });
  });

  it('is yielded once for many instances that register together', async () => {
    const { next } = follow([SERVICES], 300);
    expect(await next()).toBe(' | web-1');
    for (let index = 0; index < 100; index++) register(`x-${index}`);
    expect((await next()).split(',')).toHaveLength(101);
  });

  it('stays valid during an outage, and then includes what changed meanwhile', async () => {
    const { next } = follow([KEYS, SERVICES]);
    expect(await next()).toBe('one | web-1');
    server.unreachable = 'nobody there';
    for (const session of sessions) server.expire(session);
    register('web-2');
    server.put('/config/app/a', { data: 'two' });
    const first = next();
    await expect.poll(() => connections).toEqual([false]);
    server.unreachable = undefined;
    // Either of the two watches may reconnect first.
    const seen = await first;
    expect(seen === 'two | web-1,web-2' ? seen : await next()).toBe('two | web-1,web-2');
    expect(connections).toEqual([false, true]);
  });

  it('fails if ZooKeeper is unavailable at the start, or a template is invalid', async () => {
    server.unreachable = 'nobody there';
    await expect(follow([SERVICES]).next()).rejects.toMatchObject({ code: 'zookeeper-unavailable' });
    await expect(follow([KEYS]).next()).rejects.toMatchObject({ code: 'zookeeper-unavailable' });
    await expect(follow(['{{#if']).next()).rejects.toMatchObject({ code: 'usage' });
  });

  it("fails with the signal's reason after an abort", async () => {
    const { next } = follow(['no keys at all']);
    expect(await next()).toBe(' | ');
    const last = next();
    controller.abort(new Error('enough'));
    await expect(last).rejects.toThrow('enough');
  });
});
