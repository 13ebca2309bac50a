/** Undoes a wrong value, a `config apply` and a change of ACLs on a real server, with the commands of `history`. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  OPEN_ACL,
  openSession,
  parseAcl,
  parseConnectString,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const READ_WRITE = parseAcl('world:anyone:rwa');
let session: ZooKeeperSession;
let folder: string;
let env: Record<string, string>;
let since: string;

beforeAll(async () => {
  const { cluster } = await ensembles.share();
  folder = await mkdtemp(join(tmpdir(), 'zkd-undo-'));
  env = { ZKD_CLUSTER: cluster.name };
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  since = (await session.createWithStat('/undo-start', Buffer.alloc(0))).czxid;
});
afterAll(async () => {
  await session.close();
  await rm(folder, { recursive: true });
});

const run = (...args: string[]) => succeed(args, { env });
const set = (path: string, text: string) => session.set(path, Buffer.from(text));

async function read(path: string): Promise<string> {
  await session.sync('/');
  return String((await session.get(path)).data);
}

/** Returns the arguments of the command that `history` suggests for the last change of data or of ACLs. */
async function findUndo(path: string, label: 'data' | 'ACLs'): Promise<string[]> {
  const { stderr } = await zkd(['znode', 'history', path, '--recursive', '--since', since], { env });
  const [, line] = new RegExp(`last change of ${label} .*\\n.*: zkd (.*)`).exec(stderr) ?? [];
  return [...(line ?? expect.unreachable(stderr)).split(' '), '--yes'];
}

async function apply(prefix: string, keys: Readonly<Record<string, unknown>>): Promise<void> {
  const file = join(folder, 'keys.json');
  await writeFile(file, JSON.stringify({ [prefix]: keys }));
  await run('config', 'apply', file, '--prune');
}

async function exportKeys(app: string): Promise<Record<string, string>> {
  const { keys } = await succeed<{ keys: { key: string; value: string }[] }>(['config', 'export', app], { env });
  return Object.fromEntries(keys.map(({ key, value }) => [key.slice(app.length + 1), value]));
}

it('a wrong value is undone, but not a later ACL or child', async () => {
  await session.create('/pool', Buffer.from('10'));
  await set('/pool', '0');
  await session.create('/pool/child', Buffer.alloc(0));
  await session.setAcl('/pool', READ_WRITE);
  const undo = await findUndo('/pool', 'data');
  expect(await run(...undo)).toMatchObject({ changed: 1, change: { count: 1, skippedCount: 0 } });
  expect([await read('/pool'), (await session.getAcl('/pool')).acl]).toEqual(['10', READ_WRITE]);
  expect(await session.exists('/pool/child')).not.toBeNull();
  expect(await run(...undo)).toMatchObject({ changed: 0 });
});

it('a value that was written again is kept, with exit code 9 and a command that overwrites it', async () => {
  await session.create('/url', Buffer.from('right'));
  await set('/url', 'wrong');
  const undo = await findUndo('/url', 'data');
  await set('/url', 'newer');
  const { exitCode, stderr } = await zkd(undo, { env });
  expect([exitCode, await read('/url')]).toEqual([9, 'newer']);
  await run(...(/anyway: zkd (.*)/.exec(stderr)?.[1]?.split(' ') ?? []), '--yes');
  expect(await read('/url')).toBe('right');
});

it('a recursive change of ACLs is undone, but not later data', async () => {
  await session.create('/tree', Buffer.from('root'));
  await session.create('/tree/a', Buffer.from('a'), { acl: READ_WRITE });
  for (const path of ['/tree/b', '/tree/gone']) await session.create(path, Buffer.from('old'));
  await run('znode', 'acl', 'set', '/tree', 'world:anyone:rwda', '--recursive', '--yes');
  await set('/tree/b', 'later');
  await session.delete('/tree/gone');
  expect(await run(...(await findUndo('/', 'ACLs')))).toMatchObject({ changed: 3, created: 0 });
  expect(await read('/tree/b')).toBe('later');
  const acls = await Promise.all(['/tree', '/tree/a', '/tree/b'].map(async (path) => (await session.getAcl(path)).acl));
  expect(acls).toEqual([OPEN_ACL, READ_WRITE, OPEN_ACL]);
});

it('a change of ACLs just before a recursive one in the same session stays', async () => {
  const paths = ['/both', '/both/a', '/both/b'];
  for (const path of paths) await session.create(path, Buffer.alloc(0));
  await session.setAcl('/both/b', READ_WRITE);
  for (const path of paths) await session.setAcl(path, parseAcl('world:anyone:ra'));
  await run(...(await findUndo('/both', 'ACLs')));
  await session.sync('/');
  const acls = await Promise.all(paths.map(async (path) => (await session.getAcl(path)).acl));
  expect(acls).toEqual([OPEN_ACL, OPEN_ACL, READ_WRITE]);
});

it('a config apply is undone with its new and its pruned keys, but not a later key', async () => {
  await apply('shop', { pool: '10', old: 'kept', other: 'same' });
  await apply('shop', { pool: '0', other: 'same', added: '1' });
  const undo = await findUndo('/', 'data');
  expect(undo.slice(2, 4)).toEqual(['/config/shop', '--changed']);
  await run('config', 'set', 'shop/other', 'later');
  await run('config', 'set', 'shop/newer', '2');
  await run(...undo);
  expect(await exportKeys('shop')).toEqual({ pool: '10', old: 'kept', other: 'later', newer: '2' });
});

it('the undo of a transaction removes its new znodes, except for the parent of a later one', async () => {
  const data = Buffer.from('new');
  const paths = ['/batch/a', '/batch/a/b', '/batch/c', '/batch/c/d'];
  await session.create('/batch', Buffer.from('old'));
  await session.transact([
    { kind: 'set', path: '/batch', data },
    ...paths.map((path) => ({ kind: 'create', path, data, acl: OPEN_ACL }) as const),
  ]);
  await session.create('/batch/c/later', data);
  expect(await run(...(await findUndo('/batch', 'data')))).toMatchObject({ changed: 1, removed: 3 });
  expect((await session.children('/batch/c')).children).toEqual(['later']);
});

it('a config apply that needs several transactions is undone as a whole', async () => {
  const keysWith = (letter: string) =>
    Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`key${index}`, letter.repeat(50_000)]));
  await apply('large', keysWith('a'));
  await apply('large', keysWith('b'));
  expect(await run(...(await findUndo('/config', 'data')))).toMatchObject({ changed: 30 });
  expect(await exportKeys('large')).toEqual(keysWith('a'));
});

it.each([
  [['--changed'], 2],
  [['--changed', '--before', '10m'], 2],
  [['--changed', '--deleted', '--before', '0x1'], 2],
])('restore %j is rejected', async (flags, exitCode) => {
  expect(await zkd(['znode', 'restore', '/', ...flags], { env })).toMatchObject({ exitCode });
});

it('a zxid that has changed nothing in the tree is not found', async () => {
  const { mzxid } = await set('/undo-start', 'x');
  expect(await zkd(['znode', 'restore', '/pool', '--changed', '--before', mzxid], { env })).toMatchObject({
    exitCode: 3,
  });
});
