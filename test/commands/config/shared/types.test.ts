import { beforeEach, describe, expect, it } from 'vitest';
import { failureOf } from '../../../support/failure-of.js';
import { createTypedWorld } from '../../../support/worlds/typed-world.js';

const SHOP = { pool: { size: 10 }, debug: false, hosts: ['a', 'b'], proxy: null, blocked: [], tags: {}, zip: '10' };

let world: ReturnType<typeof createTypedWorld>;
beforeEach(() => {
  world = createTypedWorld();
});

const treeOf = (root: string): Record<string, string | undefined> =>
  Object.fromEntries(
    world.znodes.tree.paths
      .filter((path) => path.startsWith(`${root}/`))
      .map((path) => [path.slice(root.length), world.znodes.text(path)]),
  );

function putUntypedKeys(): void {
  const keys = { size: '10', debug: 'false', 'hosts[0]': 'a', db: 'x', 'db/url': 'y', 'db-a': 'z' };
  for (const [name, data] of Object.entries(keys)) world.znodes.put(`/config/shop/${name}`, { data });
}

describe('the types of a file', () => {
  it('add no znode to the application, and change no value', async () => {
    await world.apply(SHOP);
    expect(await world.documentOf()).toEqual(SHOP);
    expect(treeOf('/config/shop')).toEqual({
      '/debug': 'false',
      '/hosts[0]': 'a',
      '/hosts[1]': 'b',
      '/pool': '',
      '/pool/size': '10',
      '/proxy': '',
      '/zip': '10',
    });
  });

  it('are only those that YAML states without doubt', async () => {
    await world.apply('a: 01234\nb: 1.10\nc: yes\nd: True\ne: 0x1f\nf: !!str 1\ng: 1.5\nh: !!float 1.10\ni: 1e3\nj:\n');
    const strings = { a: '01234', b: '1.10', c: 'yes', d: 'True', e: '0x1f', f: '1', j: '' };
    expect(await world.documentOf()).toEqual({ ...strings, g: 1.5, h: 1.1, i: 1000 });
  });

  it('include every number of JSON on stdin', async () => {
    await world.apply('{"ratio": 1.10}');
    expect(await world.fileOf('json')).toBe('{\n  "ratio": 1.10\n}\n');
  });

  it('belong to their root', async () => {
    await world.apply({ size: '10' });
    await world.apply({ size: 10 }, [], { root: '/other/root' });
    expect(await world.documentOf()).toEqual({ size: '10' });
    expect(await world.documentOf(['shop'], { root: '/other/root' })).toEqual({ size: 10 });
  });

  it('are shown by diff, and can change without a write to the keys', async () => {
    await world.apply({ size: '10', hosts: ['a'] });
    const input = '{"size": 10, "hosts": ["a"], "blocked": []}';
    const lines = '+ shop/blocked  []\n~ shop/size  "10" -> 10\n';
    expect(await world.run('diff', ['-', '--app', 'shop'], { input })).toMatchObject({ exitCode: 10, stdout: lines });
    expect((await world.apply(input, ['--dry-run'])).stdout).toContain('2 keys would be changed');
    expect((await world.apply(input)).stdout).toContain('2 keys changed, revision 2');
    expect((await world.json('get', ['shop/size'])).document).toMatchObject({ value: '10', version: 0 });
    expect((await world.apply(input)).stdout).toContain('Nothing to do');
  });

  it('are merged with a profile, whose list replaces the whole list even if it is empty', async () => {
    await world.apply(
      'a: [1, 2]\nb: [1]\nc: 1\nd: {x: 1}\n---\nspring.profiles: prod\na: ["3"]\nb: []\nc: "2"\nd: {}\n',
    );
    expect(await world.documentOf(['shop', 'shop,prod'])).toEqual({ a: ['3'], b: [], c: '2', d: { x: 1 } });
    expect(await world.fileOf('dotenv', ['shop', 'shop,prod'])).toBe('A_0_=3\nC=2\nD_X=1\n');
    expect(await world.documentOf(['shop/d'])).toEqual({ x: 1 });
  });

  it('are merged with a profile whose list replaces an empty object', async () => {
    await world.apply('a: {}\nb: [{c: {}}]\n---\nspring.profiles: prod\na: [x]\nb: [{c: [y]}]\n');
    expect(await world.documentOf(['shop', 'shop,prod'])).toEqual({ a: ['x'], b: [{ c: ['y'] }] });
  });

  it('are merged with a profile whose object replaces a list inside an element', async () => {
    await world.apply('a: [{b: [x]}]\n---\nspring.profiles: prod\na: [{b: {c: y}}]\n');
    expect(await world.documentOf(['shop', 'shop,prod'])).toEqual({ a: [{ b: { c: 'y' } }] });
  });

  it('follow an element that changes its form', async () => {
    for (const list of [['a'], [{ host: 'a' }], [['a']], [[]], [{}], [null], [{ host: [] }], [1]]) {
      await world.apply({ list });
      expect(await world.documentOf()).toEqual({ list });
    }
  });

  it('follow a list that becomes a value, and a value that becomes a list', async () => {
    for (const cors of [null, ['a', { host: 'b' }], '*', [], 1, ['c'], null, { host: 'd' }]) {
      await world.apply({ cors });
      expect(await world.documentOf()).toEqual({ cors });
    }
  });

  it('do not replace a value without a type by a list', async () => {
    world.znodes.put('/config/shop/cors', { data: 'own' });
    await world.apply({ cors: ['a'] });
    expect(world.znodes.text('/config/shop/cors')).toBe('own');
  });

  it('are read from a record of version 1', async () => {
    const groups =
      '[{"type":"number","zxid":null,"keys":["shop/a[0]"]},{"type":"list","anchor":1,"zxid":null,"keys":["shop/a"]}]';
    world.znodes.put('/config/shop/a[0]', { data: '1' });
    world.znodes.put('/zkd/config/roots/config', {
      data: '{"version":2,"revision":1,"typesRevision":1,"at":null,"by":null,"pending":null,"recent":[]}',
    });
    world.znodes.put('/zkd/config/roots/config/shop.open.0a1b2c3d', {
      data: `{"version":1,"origin":"0x4","scope":null,"groups":${groups}}`,
    });
    expect(await world.documentOf()).toEqual({ a: [1] });
  });

  it('refuse a record of a newer zkd', async () => {
    await world.apply(SHOP);
    world.znodes.put(world.records()[0] ?? '', { data: '{"version":2}' });
    expect(await failureOf(world.documentOf())).toMatchObject({ code: 'refused' });
  });

  it('survive a copy of the znodes in any order', async () => {
    await world.apply(SHOP);
    const copy = createTypedWorld();
    for (const root of ['/zkd', '/config'])
      for (const [path, data] of Object.entries(treeOf(root))) copy.znodes.put(`${root}${path}`, { data });
    expect(await copy.documentOf()).toEqual(SHOP);
  });
});

describe('keys without stored types', () => {
  it('are delivered byte for byte as in 0.12.0', async () => {
    putUntypedKeys();
    const fields = { db: 'x', 'db-a': 'z', 'db.url': 'y', debug: 'false', 'hosts[0]': 'a', size: '10' };
    expect(await world.fileOf('json')).toBe(`${JSON.stringify(fields, null, 2)}\n`);
    expect(await world.fileOf('yaml')).toBe('db: x\ndb.url: "y"\ndb-a: z\ndebug: false\nhosts[0]: a\nsize: 10\n');
  });

  it('get none through an export', async () => {
    putUntypedKeys();
    const { stdout: input } = await world.run('export', []);
    expect(await world.run('diff', ['-'], { input })).toMatchObject({ exitCode: 0 });
    const copy = createTypedWorld();
    await copy.run('apply', ['-', '--yes'], { input });
    for (const format of ['json', 'yaml'] as const) expect(await copy.fileOf(format)).toBe(await world.fileOf(format));
  });

  it('become strings without a difference if no file depends on that, and apply says so', async () => {
    putUntypedKeys();
    const { stdout, stderr } = await world.apply({ 'db-a': 'z' });
    expect(stdout).toContain('Nothing to do');
    expect(stderr).toContain('Stored the types of 1 unchanged key');
    await world.run('set', ['shop/db-a', '10']);
    expect(await world.fileOf('yaml')).toContain('db-a: "10"');
  });

  it('get them when their file is applied again', async () => {
    putUntypedKeys();
    await world.apply({ size: 10, hosts: ['a'] });
    expect(await world.documentOf()).toMatchObject({ size: 10, hosts: ['a'], debug: 'false' });
  });
});

describe('a key with a type', () => {
  beforeEach(async () => {
    await world.apply(SHOP);
  });

  it('keeps it in config set, and becomes a string if the value does not fit', async () => {
    await world.run('set', ['shop', 'pool.size=20', 'zip=true', 'hosts[2]=c', 'blocked[0]=x', 'new=1']);
    const changed = { pool: { size: 20 }, zip: 'true', hosts: ['a', 'b', 'c'], blocked: ['x'], new: '1' };
    expect(await world.documentOf()).toEqual({ ...SHOP, ...changed });
    expect((await world.run('set', ['shop/debug', 'no', '--dry-run'])).stdout).toContain(
      'would be changed to a string',
    );
    const { document } = await world.json('set', ['shop/pool.size', 'many']);
    expect(document['changed']).toEqual([{ key: 'shop/pool.size', action: 'changed', lostType: 'number' }]);
    await world.run('set', ['shop/pool.size', '30']);
    expect(await world.documentOf()).toMatchObject({ pool: { size: '30' } });
  });

  it('is treated alike by a properties file and by another client', async () => {
    const { stderr } = await world.apply('pool.size=20\nproxy=p\n', ['--format', 'properties']);
    expect(stderr).toContain('shop/proxy: changed to a string');
    world.znodes.put('/config/shop/debug', { data: 'true' });
    expect(await world.documentOf()).toMatchObject({ pool: { size: 20 }, proxy: 'p', debug: true });
    world.znodes.put('/config/shop/debug', { data: '1' });
    expect(await world.documentOf()).toMatchObject({ debug: '1' });
  });

  it('loses it if another client creates it again, even after its record is rewritten', async () => {
    world.znodes.remove('/config/shop/debug');
    world.znodes.put('/config/shop/debug', { data: 'true' });
    await world.apply({ other: 1 });
    expect(await world.documentOf()).toEqual({ ...SHOP, debug: 'true', other: 1 });
  });

  it('leaves no list or object if another client removes the application', async () => {
    for (const path of Object.keys(treeOf('/config')).toSorted().toReversed()) world.znodes.remove(`/config${path}`);
    world.znodes.put('/config/shop/hosts[0]', { data: 'a' });
    expect(await world.documentOf()).toEqual({ 'hosts[0]': 'a' });
  });

  it('leaves no record after config rm --recursive', async () => {
    expect((await world.run('rm', ['shop', '--recursive', '--yes'])).stdout).toContain('Removed 8 keys');
    expect(world.records()).toEqual([]);
  });

  it('can be removed like an empty list or object', async () => {
    for (const key of ['blocked', 'tags', 'debug', 'hosts[0]'])
      expect(await world.run('rm', ['shop', key])).toMatchObject({ exitCode: 0 });
    await world.run('set', ['shop/debug', 'true']);
    expect(await world.documentOf()).toEqual({
      pool: { size: 10 },
      debug: 'true',
      hosts: ['b'],
      proxy: null,
      zip: '10',
    });
  });

  it('is removed by --prune, which keeps an empty list without its folder', async () => {
    await world.apply({ blocked: [] });
    expect(await world.documentOf()).toEqual(SHOP);
    await world.apply({ blocked: [] }, ['--prune']);
    expect(await world.documentOf()).toEqual({ blocked: [] });
    expect((await world.run('get', ['shop'])).stdout).toBe('shop:\n  blocked: []\n');
    await world.apply({}, ['--prune']);
    expect(world.records()).toEqual([]);
  });
});

describe('a list whose elements were stored without types', () => {
  it('is not shown as an empty list in a diff', async () => {
    await world.run('set', ['shop', 'hosts[0]=a', 'hosts[1]=b']);
    const { stdout } = await world.run('diff', ['-'], { input: 'shop: {hosts: [a, b], none: []}' });
    expect(stdout).toBe('~ shop/hosts  (untyped -> list)\n+ shop/none  []\n');
  });
});
