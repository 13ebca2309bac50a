/** A session neither overwrites the write of another session, nor takes it for its own after a lost connection. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { AclEntry, ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { openSessionWith } from '../../../src/zookeeper/session/connect.js';
import { createFakeClient, type FakeClient } from '../../fakes/fake-client.js';
import { FakeTree, type Caller } from '../../fakes/fake-tree.js';
import { failureOf } from '../../support/failure-of.js';

const OTHER: Caller = { sessionId: '0xb', identities: [] };
const DATA = Buffer.from('x');
const ACL: AclEntry[] = [{ scheme: 'world', id: 'anyone', permissions: ['read', 'admin'] }];
const OTHER_ACL: AclEntry[] = [{ scheme: 'world', id: 'anyone', permissions: ['read', 'write', 'admin'] }];
const UNKNOWN = { details: { outcome: 'unknown' } };

let tree: FakeTree;
let client: FakeClient;
let session: ZooKeeperSession;
beforeEach(async () => {
  tree = new FakeTree();
  tree.create('/a', DATA, {}, OTHER);
  client = createFakeClient(tree, 'a');
  session = await openSessionWith(() => ({ open: async () => client }), {
    servers: [{ host: '127.0.0.1', port: 2181 }],
  });
});
afterEach(() => session.close());

it.each<[string, () => Promise<unknown>]>([
  ['set', () => session.set('/a', DATA, { version: 0 })],
  ['delete', () => session.delete('/a', { version: 0 })],
  ['setAcl', () => session.setAcl('/a', ACL, { version: 0 })],
])('a conditional %s fails after another session has changed the znode', async (_, write) => {
  tree.set('/a', DATA, undefined, OTHER);
  tree.setAcl('/a', OTHER_ACL, undefined, OTHER);
  expect(await failureOf(write())).toMatchObject({ details: { reason: 'bad-version' } });
});

it('a conditional delete fails if another session deletes the znode just before the retry', async () => {
  client.loseNext(() => {
    const send = client.requests.delete.bind(client.requests);
    client.requests.delete = (path, version, done) => {
      tree.remove(path);
      send(path, version, done);
    };
  });
  expect(await failureOf(session.delete('/a', { version: 0 }))).toMatchObject({ details: { reason: 'no-node' } });
});

it('a lost create with an ACL does not adopt the open znode of another session', async () => {
  client.loseNext(() => tree.create('/b', DATA, {}, OTHER));
  expect(await failureOf(session.create('/b', DATA, { acl: ACL }))).toMatchObject(UNKNOWN);
});

describe('a lost create of an ephemeral sequential znode', () => {
  const options = { mode: 'ephemeral-sequential' } as const;
  const create = (): Promise<string> => session.create('/a/n-', DATA, options);

  it('does not adopt the znode of another session with the same prefix and data', async () => {
    client.loseNext(() => tree.create('/a/n-', DATA, options, OTHER));
    expect(tree.stat(await create())).toMatchObject({ ephemeralOwner: session.id });
  });

  it('does not adopt the znode of an earlier request', async () => {
    await create();
    client.loseNext();
    expect(await create()).toBe('/a/n-0000000001');
  });

  it('does not share one znode with a concurrent request', async () => {
    client.loseNext();
    client.loseNext((apply) => apply());
    const [first] = await Promise.allSettled([create(), create()]);
    expect(first).toMatchObject({ reason: UNKNOWN });
  });
});

describe('a lost create of a persistent sequential znode', () => {
  const options = { mode: 'persistent-sequential' } as const;

  it('has an unknown outcome if another session has created one meanwhile', async () => {
    client.loseNext(() => tree.create('/a/n-', DATA, options, OTHER));
    expect(await failureOf(session.create('/a/n-', DATA, options))).toMatchObject(UNKNOWN);
  });

  it('is repeated if the znode of the other session is older than the request', async () => {
    await session.get(tree.create('/a/n-', DATA, options, OTHER));
    client.loseNext();
    expect(await session.create('/a/n-', DATA, options)).toBe('/a/n-0000000001');
  });
});

describe('a lost conditional setAcl', () => {
  const setAsOther = (acl: AclEntry[]): unknown => tree.setAcl('/a', acl, undefined, OTHER);
  const recreate = (): void => {
    tree.remove('/a');
    tree.create('/a', DATA, { acl: ACL }, OTHER);
  };
  beforeEach(() => void setAsOther(OTHER_ACL));

  it('is repeated if nobody has changed the ACL', async () => {
    client.loseNext();
    expect(await session.setAcl('/a', ACL, { version: 1 })).toMatchObject({ aversion: 2 });
  });

  it.each([
    ['set another ACL', () => setAsOther(OTHER_ACL)],
    ['set the same ACL at a later version', () => [OTHER_ACL, ACL].forEach(setAsOther)],
    ['recreated the znode with the same ACL', recreate],
  ])('has an unknown outcome if another session has %s', async (_, interfere) => {
    client.loseNext(interfere);
    expect(await failureOf(session.setAcl('/a', ACL, { version: 1 }))).toMatchObject(UNKNOWN);
  });
});
