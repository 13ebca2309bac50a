/** The cases in which the manual's script for Solr must stop or warn. Other tests run its results on a real Solr. */
// @module-tag solr
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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

/** Runs the script for one node, on an export in which `shop` has this state.json. */
async function rebuild(state: string, home = 'home') {
  const metadata = { acl: [], kind: 'persistent', ttlMs: null, stat: {} };
  const lines = [
    { root: '/solr/collections' },
    ...['/', '/shop'].map((path) => ({ path, data: '', ...metadata })),
    { path: '/shop/state.json', data: state, ...metadata },
    { end: true, denied: 0 },
  ];
  await writeFile(join(folder, 'export.jsonl'), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  return execa('python3', [REBUILD_SCRIPT, 'export.jsonl', `http://solr1:8983=${home}`], {
    cwd: folder,
    reject: false,
  });
}

const failureWith = (text: string) => ({ exitCode: 1, stdout: '', stderr: expect.stringContaining(text) as string });

describe("the script that rebuilds Solr's collections", () => {
  it('rejects a folder that does not exist or has no cores', async () => {
    expect(await rebuild('', 'typo')).toMatchObject(failureWith('an existing folder'));
    expect(await rebuild('', '.')).toMatchObject(failureWith('no core.properties'));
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

  it('warns about a shard without cores, and about a replica that would lose its election', async () => {
    const logs = join(await writeCore('shard1', 1), 'data/tlog');
    await mkdir(logs, { recursive: true });
    await writeFile(join(logs, 'tlog.0000000000000000000'), '');
    await writeCore('shard1', 2);
    const { exitCode, stderr } = await rebuild(stateWith({ shard1: {}, shard2: {} }));
    expect(exitCode).toBe(0);
    expect(stderr).toContain('warning: shop_2 has no transaction log, so Solr will prefer shop_1');
    expect(stderr).toContain('warning: no node has a core of shard2');
  });
});
