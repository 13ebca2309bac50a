import { expect, it } from 'vitest';
import { identifyRegistry } from '../../../../src/services/registry/records/identify-registry.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';

const open = (znodes: FakeZooKeeper, chroot?: string) =>
  openFakeSession(znodes, { servers: [{ host: 'zoo-1', port: 2181 }], ...(chroot !== undefined && { chroot }) });

it('a registry gets a single id, even from concurrent callers, and keeps it', async () => {
  const znodes = new FakeZooKeeper();
  const sessions = await Promise.all([open(znodes), open(znodes), open(znodes)]);
  const ids = await Promise.all(sessions.map(identifyRegistry));
  expect(ids[0]).toMatch(/^[\da-f]{8}-/);
  expect(new Set(ids)).toEqual(new Set([ids[0]]));
  expect(znodes.text('/zkd/registry')).toBe(ids[0]);
  expect(await identifyRegistry(await open(znodes))).toBe(ids[0]);
});

it('registries below different chroots get different ids', async () => {
  const znodes = new FakeZooKeeper();
  znodes.put('/a');
  znodes.put('/b');
  const ids = await Promise.all([
    identifyRegistry(await open(znodes, '/a')),
    identifyRegistry(await open(znodes, '/b')),
  ]);
  expect(ids[0]).not.toBe(ids[1]);
});

it('a node with other content is not overwritten with an id', async () => {
  const znodes = new FakeZooKeeper();
  znodes.put('/zkd/registry', { data: 'mine' });
  await expect(identifyRegistry(await open(znodes))).rejects.toMatchObject({ code: 'conflict' });
  expect(znodes.text('/zkd/registry')).toBe('mine');
});
