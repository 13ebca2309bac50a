/** Removals, restores and mirrors while another client changes the tree. */
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { Scratch } from '../../../src/znodes/spool/scratch.js';
import { copyTree } from '../../../src/znodes/transfer/copy.js';
import type { PastTree } from '../../../src/znodes/transfer/compare-past.js';
import { planRevert } from '../../../src/znodes/transfer/revert-plan.js';
import { readTree } from '../../../src/znodes/transfer/read-tree.js';
import type { TreeRecord } from '../../../src/znodes/transfer/record-format.js';
import { planTreeRemoval } from '../../../src/znodes/tree/plan-removal.js';
import { removeTree } from '../../../src/znodes/tree/remove-tree.js';
import { digestId, OPEN_ACL, parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { failureOf } from '../../support/failure-of.js';

const EMPTY = Buffer.alloc(0);
const NO_ADMIN = parseAcl('world:anyone:cdrw');
let server: FakeZooKeeper;
let session: ZooKeeperSession;
let other: ZooKeeperSession;
beforeEach(async () => {
  server = new FakeZooKeeper();
  server.putAll(['/app/a', '/app/b', '/app/c']);
  session = await openFakeSession(server);
  other = await openFakeSession(server);
});

const below = (root: string): string[] => server.tree.paths.filter((path) => path.startsWith(`${root}/`));
const hold = (path: string): Promise<string> => other.create(path, EMPTY, { mode: 'ephemeral' });

async function skippedBy(work: Promise<unknown>): Promise<string[]> {
  const { code, details } = await failureOf(work);
  expect(code).toBe('partial');
  return (details['failed'] as { path: string }[]).map(({ path }) => path).sort();
}

async function replace(path: string): Promise<void> {
  const { data, stat } = await other.get(path);
  await other.delete(path);
  await other.create(path, data);
  for (let version = 0; version < stat.version; version += 1) await other.set(path, data);
}

const CHANGES: readonly (readonly [string, (path: string) => Promise<unknown>])[] = [
  ['has other data', (path) => other.set(path, Buffer.from('new'))],
  ['has another ACL', (path) => other.setAcl(path, NO_ADMIN)],
  ['was created again with the same versions', replace],
];

describe('a confirmed removal', () => {
  async function confirm(root = '/app'): Promise<() => Promise<unknown>> {
    const { revisions } = await planTreeRemoval(session, root, { withRevisions: true });
    return () => removeTree(session, root, { planned: revisions });
  }

  it('removes an unchanged tree, and accepts that a znode is already gone', async () => {
    server.putAll(['/app/a/1/x', '/app/a/2', '/app/b/1']);
    const remove = await confirm();
    server.remove('/app/c');
    expect(await remove()).toEqual({ removed: 7 });
  });

  it.each(CHANGES)('keeps a znode that %s', async (_, change) => {
    const remove = await confirm();
    await change('/app/b');
    expect(await skippedBy(remove())).toEqual(['/app/b']);
    expect(below('/app')).toEqual(['/app/b']);
  });

  it('keeps new znodes and their parents', async () => {
    const remove = await confirm();
    server.put('/app/a/new');
    await hold('/app/lock');
    expect(await skippedBy(remove())).toEqual(['/app/a/new', '/app/lock']);
    expect(below('/app')).toEqual(['/app/a', '/app/a/new', '/app/lock']);
  });

  it('names all znodes that it has kept in its message', async () => {
    const remove = await confirm();
    server.putAll(['/app/x', '/app/y']);
    expect((await failureOf(remove())).message).toBe('2 znodes could not be removed: /app/x, /app/y');
  });

  it('keeps a znode that is written between the check and the deletion', async () => {
    const remove = await confirm('/app/a');
    server.onRequest = ({ method }) => {
      if (method === 'delete') server.put('/app/a', { data: 'late' });
    };
    expect(await skippedBy(remove())).toEqual(['/app/a']);
    expect(server.text('/app/a')).toBe('late');
  });
});

describe('a confirmed restore', () => {
  const scratch = new Scratch(0);
  afterAll(() => scratch.close());
  const options = { prune: true, scratch, signal: new AbortController().signal };
  async function remember(root: string): Promise<PastTree> {
    const records: TreeRecord[] = [];
    for await (const record of readTree(session, root)) records.push(record);
    const parent: TreeRecord = {
      path: '/app',
      data: EMPTY,
      acl: NO_ADMIN,
      kind: 'persistent',
      ttlMs: null,
      stat: null,
    };
    async function* readRecords(): AsyncGenerator<TreeRecord, void, undefined> {
      yield* records;
    }
    return { readRecords, parents: new Map([['/app', parent]]) };
  }

  it.each(CHANGES)('neither writes nor removes a znode that %s', async (_, change) => {
    const past = await remember('/app');
    for (const path of ['/app/a', '/app/b', '/app/extra']) server.put(path, { data: 'wrong' });
    const { write } = await planRevert(session, '/app', past, options);
    await change('/app/a');
    await change('/app/extra');
    expect(await skippedBy(write({}))).toEqual(['/app/a', '/app/extra']);
    expect(server.text('/app/a')).not.toBe('/app/a');
    expect(server.text('/app/b')).toBe('/app/b');
    expect(below('/app')).toContain('/app/extra');
  });

  it('does not overwrite a znode that has appeared, or create one that was deleted', async () => {
    const past = await remember('/app');
    server.remove('/app/a');
    server.put('/app/b', { data: 'wrong' });
    const { write } = await planRevert(session, '/app', past, options);
    server.put('/app/a', { data: 'theirs' });
    server.remove('/app/b');
    expect(await skippedBy(write({}))).toEqual(['/app/a', '/app/b']);
    expect([server.text('/app/a'), server.text('/app/b')]).toEqual(['theirs', undefined]);
  });

  it('reports each difference that has arisen since, and skips it', async () => {
    const past = await remember('/app');
    server.put('/app/extra');
    const { write } = await planRevert(session, '/app', past, options);
    server.putAll(['/app/new', '/app/extra/new']);
    server.put('/app/a', { data: 'theirs' });
    const drift: string[] = [];
    expect(await skippedBy(write({ onDrift: (paths) => drift.push(...paths) }))).toEqual(['/app/extra/new']);
    expect(drift).toEqual(['/app/a', '/app/new']);
    expect(server.text('/app/a')).toBe('theirs');
  });

  it('with --yes, restores and removes busy znodes of the plan, but no others and no held lock', async () => {
    const past = await remember('/app');
    for (const path of ['/app/a', '/app/extra', '/app/locks']) server.put(path, { data: 'wrong' });
    const { write } = await planRevert(session, '/app', past, options);
    for (const path of ['/app/a', '/app/b', '/app/extra', '/app/new']) server.put(path, { data: 'busy' });
    await hold('/app/locks/held');
    expect(await write({ ignoresRevisions: true })).toMatchObject({ changed: 1, removed: 1 });
    const texts = ['a', 'b', 'extra', 'new', 'locks/held'].map((name) => server.text(`/app/${name}`));
    expect(texts).toEqual(['/app/a', 'busy', undefined, 'busy', '']);
  });

  it('finishes a znode after a lost reply, without mistaking its own write for a conflict', async () => {
    const past = await remember('/app');
    server.put('/app/a', { data: 'wrong' });
    await other.setAcl('/app/a', parseAcl('world:anyone:rwa'));
    const { write } = await planRevert(session, '/app', past, options);
    server.failNext('set', 'connection-lost', { applied: true });
    expect(await write({})).toMatchObject({ changed: 1, unchanged: 3 });
  });

  it('creates a parent with its old ACL, but writes nothing below one that another client has created', async () => {
    const past = await remember('/app/a');
    server.remove('/app');
    const { write } = await planRevert(session, '/app/a', past, options);
    server.put('/app');
    expect(await skippedBy(write({}))).toEqual(['/app', '/app/a']);
    server.remove('/app');
    expect(await write({})).toMatchObject({ created: 1, parents: [{ path: '/app' }] });
    expect((await session.getAcl('/app')).acl).toEqual(NO_ADMIN);
  });
});

describe('a mirror', () => {
  const mirror = (more = {}) =>
    copyTree({ session, path: '/app' }, { session, path: '/to' }, { mode: 'mirror', ...more });
  beforeEach(() => server.putAll(['/to/locks/db', '/to/locks/free']));

  it.each([false, true])('keeps ephemeral znodes and their parents (ephemerals: %s)', async (ephemerals) => {
    await hold('/to/leader');
    await hold('/to/locks/db/held');
    const preview = await mirror({ ephemerals, dryRun: true });
    expect(preview).toMatchObject({
      removed: 1,
      keptEphemerals: ['/to/leader', '/to/locks/db/held'],
      keptParents: ['/to/locks', '/to/locks/db'],
    });
    expect(await mirror({ ephemerals })).toEqual(preview);
    expect(below('/to/locks')).toEqual(['/to/locks/db', '/to/locks/db/held']);
  });

  it('keeps a lock that is taken during the removal, and removes a new persistent znode', async () => {
    server.onRequest = ({ method }) => {
      if (method !== 'sync') return;
      void hold('/to/locks/db/held');
      server.put('/to/locks/new');
    };
    expect(await mirror()).toMatchObject({ removed: 2, keptEphemerals: ['/to/locks/db/held'] });
    expect(below('/to/locks')).toEqual(['/to/locks/db', '/to/locks/db/held']);
  });

  it('reports an unreadable znode below an extra one, because it may be ephemeral', async () => {
    server.put('/to/locks/db/hidden', { acl: parseAcl(`digest:${digestId('a:b')}:r`) });
    expect(await skippedBy(mirror({ dryRun: true }))).toEqual(['/to/locks/db/hidden']);
    expect(await skippedBy(mirror())).toEqual(['/to/locks/db/hidden']);
  });
});

describe('a copy to another ensemble', () => {
  let target: ZooKeeperSession;
  beforeEach(async () => {
    target = await openFakeSession(new FakeZooKeeper());
  });
  const copy = (path: string, more = {}) =>
    copyTree({ session, path: '/app/a' }, { session: target, path }, { mode: 'create', ...more });

  it('gives a missing parent the ACL of the same parent in the source, or else that of its own parent', async () => {
    await session.setAcl('/app', NO_ADMIN);
    await copy('/app/new/a');
    expect((await target.getAcl('/app')).acl).toEqual(NO_ADMIN);
    expect((await target.getAcl('/app/new')).acl).toEqual(NO_ADMIN);
  });

  const ADMIN_ONLY = `digest:${digestId('a:b')}:cdrwa,world:anyone:r`;
  const credentials = [{ scheme: 'digest', credential: 'a:b' }] as const;

  it('keeps the ACL of a parent that forbids creating children', async () => {
    await session.setAcl('/app', parseAcl('world:anyone:r'));
    expect(await copy('/app/a')).toMatchObject({ created: 1 });
    expect((await target.getAcl('/app')).acl).toEqual(parseAcl('world:anyone:r'));
  });

  it('opens a parent that everyone may read, if it cannot read all of its ACL', async () => {
    await session.setAcl('/app', parseAcl(ADMIN_ONLY));
    expect(await copy('/app/a')).toMatchObject({ created: 1, parents: [{ path: '/app', acl: OPEN_ACL }] });
  });

  it('refuses to create a closed parent whose ACL it cannot read, unless ACLs are ignored', async () => {
    await session.setAcl('/app', parseAcl(`digest:${digestId('a:b')}:cdrwa`));
    expect(await failureOf(copy('/app/a'))).toMatchObject({ code: 'refused' });
    expect(await target.exists('/app')).toBeNull();
    expect(await copy('/app/a', { ignoreAcl: true })).toMatchObject({ parents: [{ path: '/app', acl: OPEN_ACL }] });
  });

  it('keeps the ACL of a parent below which its credentials may write', async () => {
    await session.setAcl('/app', parseAcl(ADMIN_ONLY));
    const options = { servers: [{ host: 'fake', port: 2181 }], auth: credentials };
    session = await openFakeSession(server, options);
    target = await openFakeSession(new FakeZooKeeper(), options);
    expect(await copy('/app/a')).toMatchObject({
      created: 1,
      parents: [{ acl: parseAcl(ADMIN_ONLY) }],
    });
  });

  it('creates a missing chroot, as its dry run predicts', async () => {
    const second = new FakeZooKeeper();
    target = await openFakeSession(second, { servers: [{ host: 'fake', port: 2181 }], chroot: '/new' });
    const preview = await copy('/a', { dryRun: true });
    expect(preview).toMatchObject({ created: 1, parents: [{ path: '/' }] });
    expect(await copy('/a')).toEqual(preview);
    expect(second.text('/new/a')).toBe('/app/a');
  });
});
