import { expect, test } from 'vitest';
import { copyTree } from '../../../src/znodes/transfer/copy.js';
import type { TreeLocation } from '../../../src/znodes/tree/secrecy.js';
import { diffTrees } from '../../../src/znodes/transfer/diff.js';
import { readTree } from '../../../src/znodes/transfer/read-tree.js';
import { removeTree } from '../../../src/znodes/tree/remove-tree.js';
import type { AclEntry } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { failureOf } from '../../support/failure-of.js';

const HIDDEN: readonly AclEntry[] = [{ scheme: 'digest', id: 'bob:x9yQ', permissions: ['read'] }];

async function world() {
  const server = new FakeZooKeeper();
  server.put('/from/a', { data: 'a', mode: 'ttl', ttlMs: 5000 });
  server.put('/from/b', { mode: 'container' });
  server.putAll(['/from/b/1', '/from/b/2']);
  return { server, session: await openFakeSession(server) };
}

const below = (server: FakeZooKeeper, root: string): string[] =>
  server.tree.paths.filter((path) => path.startsWith(`${root}/`));

test('copies data, kinds and times to live, within an ensemble and to another one', async () => {
  const { server, session } = await world();
  await session.create('/from/mine', Buffer.alloc(0), { mode: 'ephemeral' });
  const there = new FakeZooKeeper();
  const other = await openFakeSession(new FakeZooKeeper());
  const elsewhere = await openFakeSession(there);
  const from = { session, path: '/from' };
  expect(await copyTree(from, { session, path: '/deep/to' }, { mode: 'create' })).toMatchObject({
    created: 5,
    leftOut: 1,
  });
  expect(
    await copyTree(from, { session: elsewhere, path: '/from' }, { mode: 'create', ephemerals: true }),
  ).toMatchObject({ created: 6 });
  expect(await copyTree({ session, path: '/' }, { session: other, path: '/' }, { mode: 'create' })).toMatchObject({
    created: 11,
    unchanged: 1,
  });
  expect(below(server, '/deep/to')).toEqual(['/deep/to/a', '/deep/to/b', '/deep/to/b/1', '/deep/to/b/2']);
  expect(there.tree.stat('/from/a')).toMatchObject({ kind: 'ttl', ttlMs: 5000, dataLength: 1 });
  expect([there.tree.stat('/from/b')?.kind, there.tree.stat('/from/mine')?.kind]).toEqual(['container', 'persistent']);
});

test('refuses to copy a tree into itself, to mirror a subtree onto its parent, and to copy /zookeeper', async () => {
  const { server, session } = await world();
  const copy = (from: string, to: string, mode: 'create' | 'mirror' = 'create'): Promise<unknown> =>
    copyTree({ session, path: from }, { session, path: to }, { mode });
  const before = server.tree.paths;
  const rejections = [
    copy('/from', '/from'),
    copy('/from', '/from/b/x'),
    copy('/', '/x'),
    copy('/from/b', '/from', 'mirror'),
    copy('/zookeeper', '/x'),
  ];
  expect(await Promise.all(rejections.map(async (rejection) => (await failureOf(rejection)).code))).toEqual(
    Array(5).fill('refused'),
  );
  expect(server.tree.paths).toEqual(before);
  await copy('/from', '/from-2');
  expect(below(server, '/from-2')).toHaveLength(4);
});

test('detects a copy into itself across different connections and chroots', async () => {
  const { server } = await world();
  server.putAll(['/from/b/1/deep']);
  const place = async (chroot: string, path: string) => ({
    session: await openFakeSession(server, { servers: [], chroot }),
    path,
  });
  const before = server.tree.paths;
  const copies = [
    [await place('', '/from'), await place('', '/from/b')],
    [await place('', '/from'), await place('/from', '/new')],
    [await place('/from', '/b'), await place('', '/from/b/x/y')],
    [await place('/from', '/b'), await place('/from/b/1', '/')],
    [await place('/from', '/'), await place('/from/b', '/x')],
    [await place('', '/'), await place('', '/x')],
    [await place('', '/'), await place('/from', '/b/1/deep/x')],
    [await place('', '/'), await place('/from', '/')],
  ] as const;
  const mirrors = [
    [await place('', '/from/b'), await place('', '/from')],
    [await place('/from/b', '/'), await place('', '/from')],
    [await place('/from/b', '/1'), await place('/from', '/')],
    [await place('', '/from'), await place('', '/')],
    [await place('/from', '/b'), await place('', '/')],
  ] as const;
  for (const [from, to] of copies) {
    const failure = await failureOf(copyTree(from, to, { mode: 'create' }));
    expect(failure).toMatchObject({ code: 'refused', message: expect.stringContaining('into itself') as string });
  }
  for (const [from, to] of mirrors)
    expect((await failureOf(copyTree(from, to, { mode: 'mirror' }))).code).toBe('refused');
  const untold = await failureOf(copyTree(await place('', '/'), await place('/unmade', '/x'), { mode: 'create' }));
  expect(untold).toMatchObject({
    code: 'refused',
    suggestions: ['Create "/unmade" first, in the target ensemble'],
  });
  const missing = copyTree(await place('', '/none'), await place('/none/chroot', '/x'), {
    mode: 'create',
    dryRun: true,
  });
  expect((await failureOf(missing)).code).toBe('not-found');
  expect(server.tree.paths).toEqual(before);
});

test('copies to the same path, and into it, on another ensemble', async () => {
  const { server, session } = await world();
  server.putAll(['/from/plain/1']);
  const there = new FakeZooKeeper();
  // The other tree gets a different creation zxid, even within the same millisecond.
  there.putAll(['/earlier', '/from/b']);
  const other = await openFakeSession(there);
  const chrooted = await openFakeSession(there, { servers: [], chroot: '/from' });
  const copied = async (path: string, target: TreeLocation, mode: 'create' | 'mirror' = 'create') =>
    copyTree({ session, path }, target, { mode });
  expect(await copied('/from', { session: other, path: '/from' })).toMatchObject({ created: 5 });
  expect(await copied('/from', { session: other, path: '/from/b/copy' })).toMatchObject({ created: 7 });
  expect(await copied('/from', { session: chrooted, path: '/x' })).toMatchObject({ created: 7 });
  expect(await copied('/', { session: other, path: '/all' })).toMatchObject({ created: 8 });
  expect(await copied('/from/plain', { session: other, path: '/from' }, 'mirror')).toMatchObject({
    created: 1,
    removed: 20,
  });
});

test('lists what it may not read, copies everything else, and skips nodes that vanish meanwhile', async () => {
  const { server, session } = await world();
  server.put('/from/secret', { acl: HIDDEN });
  server.put('/from/secret/below');
  server.onRequest = ({ method, path }) => {
    if (method === 'get' && path === '/from/b/1') server.remove(path);
  };
  const failure = await failureOf(copyTree({ session, path: '/from' }, { session, path: '/to' }, { mode: 'create' }));
  expect(failure).toMatchObject({ code: 'partial', details: { created: 4, failedCount: 1, target: '/to' } });
  expect(failure.details['failed']).toEqual([
    { path: '/to/secret', message: expect.stringContaining('/to/secret') as string },
  ]);
  expect(below(server, '/to')).toEqual(['/to/a', '/to/b', '/to/b/2']);
  expect(
    (await failureOf(copyTree({ session, path: '/none' }, { session, path: '/to' }, { mode: 'create' }))).code,
  ).toBe('not-found');
});

test('a mirror makes the target equal to the source, and a diff confirms it', async () => {
  const { server, session } = await world();
  server.putAll(['/to/a', '/to/b/1', '/to/c/d']);
  server.put('/to/b/1', { data: 'x' });
  const diff = async (): Promise<string[]> => {
    const found: string[] = [];
    for await (const { path, kind, fields } of diffTrees(readTree(session, '/from'), readTree(session, '/to'))) {
      found.push([kind, path, ...fields].join(' '));
    }
    return found;
  };
  expect(await diff()).toEqual([
    'changed /a data kind',
    'changed /b kind',
    'changed /b/1 data',
    'missing /b/2',
    'extra /c',
    'extra /c/d',
  ]);
  server.remove('/to');
  server.putAll(['/to/c/d']);
  await copyTree({ session, path: '/from' }, { session, path: '/to' }, { mode: 'mirror' });
  expect(await diff()).toEqual([]);
  await session.setAcl('/to/b/2', HIDDEN);
  const failure = await failureOf(diff());
  expect(failure).toMatchObject({ code: 'partial', details: { compared: 5, different: 0, failedCount: 1 } });
});

test('a mirror removes nothing, and a diff reports nothing, below an unreadable node of the source', async () => {
  const { server, session } = await world();
  server.put('/from/secret', { acl: HIDDEN });
  server.putAll(['/from/secret/both', '/to/extra', '/to/secret/both', '/to/secret/more/deep', '/to/secrets']);
  const failure = await failureOf(copyTree({ session, path: '/from' }, { session, path: '/to' }, { mode: 'mirror' }));
  expect(failure).toMatchObject({ code: 'partial', details: { removed: 2, failedCount: 1 } });
  expect(below(server, '/to/secret')).toEqual(['/to/secret/both', '/to/secret/more', '/to/secret/more/deep']);
  for (const [one, other] of [
    ['/from', '/to'],
    ['/to', '/from'],
  ] as const) {
    const found: string[] = [];
    const failing = (async () => {
      for await (const { path } of diffTrees(readTree(session, one), readTree(session, other))) found.push(path);
    })();
    expect((await failureOf(failing)).details).toMatchObject({ failedCount: 1 });
    expect(found).toEqual([]);
  }
});

test('creates nothing if the source is missing', async () => {
  const { server, session } = await world();
  const before = server.tree.paths;
  const error = await failureOf(
    copyTree({ session, path: '/none' }, { session, path: '/deep/to' }, { mode: 'create' }),
  );
  expect(error.details['reason']).toBe('no-node');
  expect(server.tree.paths).toEqual(before);
});

test('treats "/zookeeper" below a chroot as an ordinary node', async () => {
  const { server } = await world();
  server.putAll(['/from/zookeeper', '/from/zookeeper/x']);
  const session = await openFakeSession(server, { servers: [], chroot: '/from' });
  const own = await openFakeSession(server, { servers: [], chroot: '/zookeeper' });
  const other = await openFakeSession(new FakeZooKeeper());
  expect(await copyTree({ session, path: '/' }, { session: other, path: '/all' }, { mode: 'create' })).toMatchObject({
    created: 7,
  });
  expect(await copyTree({ session, path: '/zookeeper' }, { session, path: '/copy' }, { mode: 'create' })).toMatchObject(
    { created: 2 },
  );
  expect(await removeTree(session, '/zookeeper')).toMatchObject({ removed: 2 });
  expect(
    await failureOf(copyTree({ session: own, path: '/' }, { session: other, path: '/x' }, { mode: 'create' })),
  ).toMatchObject({
    code: 'refused',
  });
});
