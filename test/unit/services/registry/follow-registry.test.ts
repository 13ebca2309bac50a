import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import { followRegistry } from '../../../../src/services/registry/records/follow-registry.js';
import type { RegistryView } from '../../../../src/services/registry/records/read-registry.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';

const record = (port: number): string =>
  JSON.stringify({ name: 'x', address: '10.0.0.1', port, serviceType: 'DYNAMIC' });

let server: FakeZooKeeper;
beforeEach(() => {
  server = new FakeZooKeeper();
});

function following(query: { root: string; service?: string }) {
  const stop = new AbortController();
  const sessions: ZooKeeperSession[] = [];
  const open = async (): Promise<ZooKeeperSession> => {
    const session = await openFakeSession(server);
    sessions.push(session);
    return session;
  };
  const views: string[][] = [];
  const brief = ({ instances, denied }: RegistryView): string[] => [
    ...instances.map(({ path, record: { port } }) => `${path} ${port ?? '-'}`),
    ...denied.map((path) => `${path} denied`),
  ];
  const end = (async () => {
    for await (const view of followRegistry(query, { open, signal: stop.signal })) views.push(brief(view));
  })();
  end.catch(() => undefined);
  return {
    views,
    sessions,
    stop: async () => {
      stop.abort(new ZkdError('interrupted', 'stop'));
      await expect(end).rejects.toThrow('stop');
    },
    shows: (...expected: string[]) => expect.poll(() => views.at(-1), { timeout: 2000, interval: 5 }).toEqual(expected),
  };
}

describe('following a registry', () => {
  it("shows Dubbo's providers as they come and go, without their folder", async () => {
    const path = `/dubbo/Orders/providers/${encodeURIComponent('dubbo://10.0.0.1:20880/Orders')}`;
    const follower = following({ root: '/dubbo' });
    await follower.shows();
    server.put(path);
    await follower.shows(`${path} 20880`);
    server.remove(path);
    await follower.shows();
    await follower.stop();
  });

  it('yields a full view immediately, and after each change', async () => {
    server.put('/docker/web/a', { data: record(1) });
    server.put('/docker/web/b', { data: record(2) });
    server.put('/docker/api/c', { data: 'junk' });
    const registry = following({ root: '/docker' });
    await registry.shows('/docker/api/c -', '/docker/web/a 1', '/docker/web/b 2');
    expect(registry.views).toHaveLength(1);
    server.put('/docker/web/a', { data: record(3) });
    await registry.shows('/docker/api/c -', '/docker/web/a 3', '/docker/web/b 2');
    server.remove('/docker/web/b');
    server.put('/docker/new/d', { data: record(4) });
    await registry.shows('/docker/api/c -', '/docker/new/d 4', '/docker/web/a 3');
    await registry.stop();
  });

  it('can be limited to one service, which need not exist yet', async () => {
    server.put('/docker/api/c', { data: record(1) });
    const registry = following({ root: '/docker', service: 'we/b' });
    await registry.shows();
    server.put('/docker/we%2Fb/a', { data: record(2) });
    await registry.shows('/docker/we%2Fb/a 2');
    await registry.stop();
  });

  it('works at the top of the tree, and ignores nodes below an instance', async () => {
    server.put('/web/a', { data: record(1) });
    server.put('/web/a/below', { data: record(9) });
    const registry = following({ root: '/' });
    await registry.shows('/web/a 1');
    await registry.stop();
  });

  it('reports unreadable paths for as long as they are unreadable', async () => {
    const acl = [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] as const;
    server.put('/docker/web/a', { data: record(1) });
    server.put('/docker/web/a/below', { acl });
    server.put('/docker/web/b', { data: record(2), acl });
    server.put('/docker/api', { acl });
    const registry = following({ root: '/docker' });
    await registry.shows('/docker/web/a 1', '/docker/api denied', '/docker/web/b denied');
    server.put('/docker/web/c', { data: record(3), acl });
    await registry.shows('/docker/web/a 1', '/docker/api denied', '/docker/web/b denied', '/docker/web/c denied');
    server.remove('/docker/web/c');
    await registry.shows('/docker/web/a 1', '/docker/api denied', '/docker/web/b denied');
    for (const session of registry.sessions) server.expire(session);
    server.remove('/docker/api');
    server.remove('/docker/web/b');
    server.put('/docker/web/b', { data: record(4) });
    await registry.shows('/docker/web/a 1', '/docker/web/b 4');
    await registry.stop();
  });

  it('yields the current state after a lost session', async () => {
    server.put('/docker/web/a', { data: record(1) });
    const registry = following({ root: '/docker' });
    await registry.shows('/docker/web/a 1');
    for (const session of registry.sessions) server.expire(session);
    server.put('/docker/web/b', { data: record(2) });
    await registry.shows('/docker/web/a 1', '/docker/web/b 2');
    await registry.stop();
  });
});
