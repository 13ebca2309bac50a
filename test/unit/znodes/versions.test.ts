import { expect, it } from 'vitest';
import { raiseVersions } from '../../../src/znodes/transfer/versions.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

it('raising a version keeps the data that another client writes between the read and the transaction', async () => {
  const path = '/brokers/topics/orders/partitions/0/state';
  const server = new FakeZooKeeper();
  server.put(path, { data: '{"leader":1}' });
  server.onRequest = ({ method }) => {
    if (method === 'transact' && server.tree.stat(path)?.version === 0) server.put(path, { data: '{"leader":2}' });
  };
  const session = await openFakeSession(server);
  const nodes = [{ path, found: 0, expected: 5, sizeBytes: 12 }];
  expect(await raiseVersions(session, nodes, { limit: 10, signal: undefined })).toMatchObject({ raised: 1 });
  expect(server.text(path)).toBe('{"leader":2}');
  expect(server.tree.stat(path)).toMatchObject({ version: 5 });
});
