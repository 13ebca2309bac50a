/** The cases in which the manual's script for Solr must stop or warn. Other tests run its results on a real Solr. */
// @module-tag solr
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { REBUILD_SCRIPT } from '../support/scenarios/solr/solr-site.js';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-solr-script-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Writes a core of the collection `shop`, and returns its folder. */
async function writeCore(shard: string, number: number, name = `shop_${number}`): Promise<string> {
  const core = join(folder, 'home', name);
  const properties = {
    name,
    shard,
    collection: 'shop',
    'collection.configName': 'shop',
    coreNodeName: `core_node${number}`,
  };
  const lines = Object.entries(properties).map(([key, value]) => `${key}=${value}\n`);
  await mkdir(core, { recursive: true });
  await writeFile(join(core, 'core.properties'), lines.join(''));
  return core;
}

const stateWith = (shards: object): string => JSON.stringify({ shop: { shards } });

async function writeInCore(core: string, file: string, data: Buffer = Buffer.alloc(0)): Promise<void> {
  await mkdir(dirname(join(core, file)), { recursive: true });
  await writeFile(join(core, file), data);
}

/** Returns the start of the file segments_2, as this release of Lucene writes it. */
const commitOf = (major: number, minor: number): Buffer =>
  Buffer.concat([
    Buffer.from('3fd76c17087365676d656e747300000008', 'hex'),
    Buffer.alloc(16),
    Buffer.from([1, 0x32, major, minor, 0]),
  ]);

const listing = (number: number, properties = {}): string => {
  const replica = { core: `shop_${number}`, node_name: 'solr1:8983_solr', ...properties };
  return stateWith({ shard1: { replicas: { [`core_node${number}`]: replica } } });
};

function readZnode({ stdout }: { readonly stdout: string }, path: string): string {
  const znodes = stdout.split('\n').map((line) => JSON.parse(line) as Record<string, string | undefined>);
  const { data, base64 = '' } = znodes.find((znode) => znode['path'] === path) ?? {};
  return data ?? Buffer.from(base64, 'base64').toString();
}

interface RebuildOptions {
  readonly home?: string;
  readonly znodes?: Readonly<Record<string, string>>;
  readonly flags?: readonly string[];
}

/** Runs the script for one node, on an export in which `shop` has this state.json. */
async function rebuild(state: string, { home = 'home', znodes, flags = [] }: RebuildOptions = {}) {
  const metadata = { acl: [], kind: 'persistent', ttlMs: null, stat: {} };
  const lines = [
    { root: '/solr/collections' },
    ...Object.entries({ '/': '', '/shop': '', ...znodes }).map(([path, data]) => ({ path, data, ...metadata })),
    { path: '/shop/state.json', data: state, ...metadata },
    { end: true, denied: 0 },
  ];
  await writeFile(join(folder, 'export.jsonl'), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  return execa('python3', [REBUILD_SCRIPT, 'export.jsonl', `http://solr1:8983=${home}`, ...flags], {
    cwd: folder,
    reject: false,
  });
}

const failureWith = (text: string) => ({ exitCode: 1, stdout: '', stderr: expect.stringContaining(text) as string });

describe("the script that rebuilds Solr's collections", () => {
  it('rejects a folder that does not exist or has no cores', async () => {
    expect(await rebuild('', { home: 'typo' })).toMatchObject(failureWith('an existing folder'));
    expect(await rebuild('', { home: '.' })).toMatchObject(failureWith('no core.properties'));
  });

  it('does not remove the replicas of a node that was left out', async () => {
    await writeCore('shard1', 1);
    const state = stateWith({ shard1: { replicas: { core_node2: { core: 'shop_2', node_name: 'solr2:8983_solr' } } } });
    expect(await rebuild(state)).toMatchObject(failureWith('had a replica on solr2:8983_solr'));
  });

  it('does not guess the ranges of a split shard, and accepts those that the user writes', async () => {
    await writeCore('shard1_0', 1);
    await writeCore('shard1_1', 2);
    expect(await rebuild('')).toMatchObject(failureWith('cannot derive shop'));
    expect(await rebuild(stateWith({ shard1: {} }))).toMatchObject(failureWith('range of shard1_0'));
    const halves = { shard1_0: { range: '80000000-ffffffff' }, shard1_1: { range: '0-7fffffff' } };
    const withParent = (state: string) => stateWith({ shard1: { range: '80000000-7fffffff', state }, ...halves });
    expect(await rebuild(withParent('active'))).toMatchObject(failureWith('overlap'));
    const written = await rebuild(withParent('inactive'));
    expect(written.exitCode).toBe(0);
    expect(written.stderr).toContain('shop_2 on solr1:8983_solr: added');
  });

  it('rejects a damaged state.json, and two cores of the same replica', async () => {
    await writeCore('shard1', 1);
    expect(await rebuild('{"shop":')).toMatchObject(failureWith('is damaged'));
    await writeCore('shard1', 1, 'leftover');
    expect(await rebuild('')).toMatchObject(failureWith('the same coreNodeName'));
  });

  it('warns about a shard without cores', async () => {
    await writeCore('shard1', 1);
    const { exitCode, stderr } = await rebuild(stateWith({ shard1: {}, shard2: {} }));
    expect(exitCode).toBe(0);
    expect(stderr).toContain('warning: no node has a core of shard2');
  });

  it('lets the user choose if a core would overwrite one that has no transaction log', async () => {
    await writeInCore(await writeCore('shard1', 1), 'data/tlog/tlog.0000000000000000000');
    await writeCore('shard1', 2);
    expect(await rebuild(listing(1))).toMatchObject(failureWith('shop_1 would overwrite shop_2'));
    expect(await rebuild(listing(1), { flags: ['--keep', 'shop_1'] })).toMatchObject({ exitCode: 0 });
  });

  it('shows both sides if a core belongs to a deleted replica, and adds it only on request', async () => {
    await writeCore('shard1', 2);
    await writeCore('shard1', 4);
    const stopped = await rebuild(listing(4));
    expect(stopped).toMatchObject(failureWith('--keep shop_2'));
    expect(stopped.stderr).toMatch(/ZooKeeper lists:\n +shop_4 on solr1.*\n +The disks have:\n +shop_2 in home/);
    expect(await rebuild(listing(4), { flags: ['--keep', 'typo'] })).toMatchObject(
      failureWith('no core is named typo'),
    );
    const kept = await rebuild(listing(4), { flags: ['--keep', 'shop_2'] });
    expect(readZnode(kept, '/shop/state.json')).toContain('shop_2');
  });

  it('follows a link to a core, and stops if the copy does not have its target', async () => {
    const core = await writeCore('shard1', 1);
    const target = join(folder, 'elsewhere');
    await rename(core, target);
    await symlink(target, core);
    await symlink(target, join(target, 'loop'));
    expect(readZnode(await rebuild(listing(1)), '/shop/state.json')).toContain('shop_1');
    await rm(target, { recursive: true });
    expect(await rebuild(listing(1))).toMatchObject(failureWith('leads nowhere'));
  });

  it('lets the user choose if only a replica that was behind has a folder', async () => {
    await writeCore('shard1', 1);
    const replica = (core: string) => ({ core, node_name: 'solr1:8983_solr' });
    const state = stateWith({ shard1: { replicas: { core_node1: replica('shop_1'), core_node2: replica('shop_2') } } });
    const znodes = { '/shop/terms/shard1': '{"core_node1":1,"core_node2":2}' };
    expect(await rebuild(state, { znodes })).toMatchObject(failureWith('shop_1 was behind'));
    expect(await rebuild(state, { znodes, flags: ['--keep=shop_1'] })).toMatchObject({ exitCode: 0 });
  });

  it('distinguishes a later replica from a deleted one by the counter, and keeps properties', async () => {
    await writeCore('shard1', 2);
    await writeCore('shard1', 4);
    const state = listing(2, { 'property.preferredleader': 'true' });
    const withCounter = (last: string) => rebuild(state, { znodes: { '/shop/counter': `\0\0\0${last}` } });
    expect(await withCounter('\x04')).toMatchObject(failureWith('--keep shop_4'));
    expect(readZnode(await withCounter('\x02'), '/shop/state.json')).toMatch(/preferredleader.*shop_4/s);
  });

  it('names the configset where Solr 8 reads it, and does not replace another one', async () => {
    await writeCore('shard1', 1);
    for (const state of ['', listing(1)])
      expect(readZnode(await rebuild(state), '/shop')).toBe('{"configName": "shop"}');
    const znodes = { '/shop': '{"configName":"other"}' };
    expect(readZnode(await rebuild(listing(1), { znodes }), '/shop')).toBe(znodes['/shop']);
    expect(await rebuild('', { znodes })).toMatchObject(failureWith('ZooKeeper names other, and its cores name shop'));
  });

  it('shows the settings of a collection that it removes', async () => {
    await writeCore('shard1', 1);
    const znodes = { '/old': '', '/old/state.json': '{"old":{"shards":{},"configName":"rare"}}' };
    expect((await rebuild('', { znodes })).stderr).toMatch(/old: removed.*export\.jsonl.*"rare"/);
  });

  it('rejects a release before 7.3, but not an old index in a later one', async () => {
    const core = await writeCore('shard1', 1);
    expect((await rebuild('')).stderr).toContain('the release of Solr is unknown');
    await writeInCore(core, 'data/index/segments_2', commitOf(7, 2));
    expect(await rebuild('')).toMatchObject(failureWith('need Solr 7.3 or later'));
    expect(await rebuild('', { znodes: { '/shop/terms': '' } })).toMatchObject({ exitCode: 0 });
    await writeInCore(core, 'data/index/segments_2', commitOf(7, 3));
    expect(await rebuild('')).toMatchObject({ exitCode: 0 });
  });
});
