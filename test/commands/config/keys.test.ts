import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

const ALICE = { env: { ZKD_AUTH: 'digest:alice:pass' } };
const RESTRICTED_ACL = parseAcl(`digest:${digestId('alice:pass')}:cdrwa`);

let world: ZnodeWorld;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-config-'));
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(() => {
  world = createZnodeWorld('config');
  world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
  world.znodes.put('/config/shop/color', { data: 'blue' });
  world.znodes.put('/config/shop/secret', { acl: RESTRICTED_ACL });
  world.znodes.put('/config/shop/secret/token', { data: 'hidden', acl: RESTRICTED_ACL });
  world.znodes.put('/config/orders/color', { data: 'red' });
});

const textOf = (path: string): string | undefined => world.znodes.text(path);
const containing = (text: string): string => expect.stringContaining(text) as string;

describe('config get --default', () => {
  it('prints the default only for a key that does not exist', async () => {
    expect(await world.run('get', ['shop/pool.size', '--default', '5'])).toMatchObject({ stdout: '5', exitCode: 0 });
    expect(await world.run('get', ['shop/pool.size', '--default', ''])).toMatchObject({ stdout: '', exitCode: 0 });
    expect(await world.run('get', ['shop/color', '--default', '5'])).toMatchObject({ stdout: 'blue', exitCode: 0 });
    world.znodes.put('/config/shop/empty');
    expect(await world.run('get', ['shop/empty', '--default', '5'])).toMatchObject({ stdout: '', exitCode: 0 });
  });

  it('marks the default in JSON', async () => {
    const { document } = await world.json('get', ['shop/size', '--default', '5']);
    expect(document).toEqual({ key: 'shop/size', value: '5', base64: null, version: null, mtime: null, default: true });
  });

  it.each(['shop/secret.token', 'shop/secret.other'])('does not hide that %s cannot be read', async (key) => {
    expect(await world.run('get', [key, '--default', '5'])).toMatchObject({ stdout: '', exitCode: 11 });
  });

  it('does not hide an outage or a missing ensemble', async () => {
    const argv = ['shop/size', '--default', '5'];
    expect(await world.run('get', [...argv, '--cluster', 'missing'])).toMatchObject({ stdout: '', exitCode: 3 });
    world.znodes.unreachable = 'No server responds';
    expect(await world.run('get', argv)).toMatchObject({ stdout: '', exitCode: 6 });
  });
});

describe('config get', () => {
  it('prints only the value, for every spelling of the key', async () => {
    for (const key of ['shop/db.url', 'shop.db.url', 'shop/db/url']) {
      expect(await world.run('get', [key]), key).toMatchObject({
        stdout: 'jdbc:shop',
        stderr: '',
        exitCode: 0,
        openings: [],
      });
    }
    const { document } = await world.json('get', ['shop.db.url']);
    expect(document).toEqual({
      key: 'shop/db.url',
      value: 'jdbc:shop',
      base64: null,
      version: 0,
      mtime: expect.any(String) as string,
    });
    world.znodes.put('/config/shop/logo', { data: Buffer.from([0xff, 0x00]) });
    expect((await world.run('get', ['shop/logo'])).bytes).toEqual(Buffer.from([0xff, 0x00]));
    expect((await world.json('get', ['shop/logo'])).document).toMatchObject({ value: null, base64: '/wA=' });
  });

  it('distinguishes a missing key from an unreadable one', async () => {
    expect(await world.json('get', ['shop/none'])).toMatchObject({
      exitCode: 3,
      document: { error: { code: 'not-found' } },
    });
    expect(await world.json('get', ['shop/db'])).toMatchObject({ exitCode: 3 });
    expect(await world.json('get', ['shop/secret.token'])).toMatchObject({
      exitCode: 11,
      document: { error: { code: 'denied' } },
    });
    expect(await world.run('get', ['shop/secret.token'], ALICE)).toMatchObject({ exitCode: 0, stdout: 'hidden' });
    expect(await world.run('get', ['shop/'])).toMatchObject({
      exitCode: 2,
      stderr: containing('Invalid key "shop/": '),
    });
  });

  it('reads below another root with --root', async () => {
    world.znodes.put('/team/config/shop/color', { data: 'green' });
    expect(await world.run('get', ['shop/color', '--root', '/team/config'])).toMatchObject({ stdout: 'green' });
    expect(await world.run('get', ['shop/color'], { env: { ZKD_ROOT: '/team/config' } })).toMatchObject({
      stdout: 'green',
    });
  });
});

describe('config set', () => {
  it('creates and changes a key, and reports which it did', async () => {
    expect(await world.run('set', ['shop/db.user', 'me'])).toMatchObject({
      exitCode: 0,
      stdout: `shop/db.user: created (on ${CONNECT})\n`,
    });
    expect(textOf('/config/shop/db/user')).toBe('me');
    expect(await world.run('set', ['shop/color', 'green'])).toMatchObject({
      exitCode: 0,
      stdout: `shop/color: changed (on ${CONNECT})\n`,
    });
    expect((await world.json('set', ['shop/color', 'red'])).document).toEqual({
      changed: [{ key: 'shop/color', action: 'changed' }],
      version: expect.any(Number) as number,
      dryRun: false,
    });
    expect((await world.json('set', ['shop/color', 'red'])).document).toMatchObject({ changed: [] });
  });

  it('takes a value from stdin or a file, byte for byte', async () => {
    const bytes = Buffer.from([0x0a, 0xff, 0x00, 0x22]);
    await writeFile(join(folder, 'value'), bytes);
    await world.run('set', ['shop/logo', '--file', join(folder, 'value')]);
    expect((await world.run('get', ['shop/logo'])).bytes).toEqual(bytes);
    await world.run('set', ['shop/text', '-'], { input: '"two\nlines"\n' });
    expect(textOf('/config/shop/text')).toBe('"two\nlines"\n');
    expect(await world.run('set', ['shop/text'])).toMatchObject({
      exitCode: 2,
      stderr: containing('No value was specified'),
    });
  });

  it('removes the line break that echo adds only with --trim', async () => {
    await world.run('set', ['shop/text', '-', '--trim'], { input: 'two\nlines\r\n' });
    expect(textOf('/config/shop/text')).toBe('two\nlines');
  });

  it('overwrites only the version in --version', async () => {
    expect(await world.run('set', ['shop/color', 'green', '--version', '0'])).toMatchObject({ exitCode: 0 });
    expect(await world.json('set', ['shop/color', 'red', '--version', '0'])).toMatchObject({
      exitCode: 4,
      document: { error: { code: 'conflict' } },
    });
    expect(textOf('/config/shop/color')).toBe('green');
  });

  it('rejects a secret in an argument without printing it, whether or not the key exists or is readable', async () => {
    for (const options of [{}, ALICE]) {
      for (const key of ['shop/secret.token', 'shop/secret.new', 'shop/secret.deep.er']) {
        const { exitCode, document } = await world.json('set', [key, 'Pa55word'], options);
        expect(exitCode, key).toBe(12);
        expect(document).toMatchObject({ error: { code: 'refused', details: { key, flag: '--file' } } });
        expect(JSON.stringify(document)).not.toContain('Pa55word');
      }
    }
    expect(textOf('/config/shop/secret/token')).toBe('hidden');
  });

  it('recognizes secrets with dots in znode names, below a restricted root, and in an open znode below a restricted one', async () => {
    world.znodes.put('/config/shop/db.hidden', { acl: RESTRICTED_ACL });
    world.znodes.put('/config/shop/secret/open', { data: 'x' });
    world.znodes.put('/closed', { acl: [...RESTRICTED_ACL, ...parseAcl('world:anyone:cdwa')] });
    for (const argv of [['shop/db.hidden.key'], ['shop/secret.open'], ['shop/color', '--root', '/closed']]) {
      expect(await world.run('set', [...argv, 'value'], ALICE), argv[0]).toMatchObject({ exitCode: 12, stdout: '' });
    }
    expect(await world.run('set', ['shop/db.size', 'value'], ALICE)).toMatchObject({ exitCode: 0 });
  });

  it('accepts a secret from stdin or a file, and restricts the znodes that it creates', async () => {
    expect(await world.run('set', ['shop/secret.token', '-'], { ...ALICE, input: 'next' })).toMatchObject({
      exitCode: 0,
    });
    expect(textOf('/config/shop/secret/token')).toBe('next');
    await writeFile(join(folder, 'secret'), 'new');
    const { exitCode, stdout, stderr } = await world.run(
      'set',
      ['shop/secret.deep.er', '--file', join(folder, 'secret')],
      ALICE,
    );
    expect({ exitCode, stdout, stderr }).toEqual({
      exitCode: 0,
      stdout: `shop/secret.deep.er: created (on ${CONNECT})\n`,
      stderr: '',
    });
    expect(await world.run('get', ['shop/secret.deep.er'])).toMatchObject({ exitCode: 11, stdout: '' });
    expect(await world.run('rm', ['shop/secret', '--recursive', '--yes'])).toMatchObject({ exitCode: 11, stdout: '' });
    expect(await world.run('get', ['shop/secret.deep.er'], ALICE)).toMatchObject({ exitCode: 0, stdout: 'new' });
  });
});

describe('config ls', () => {
  it('lists keys, not folders, below a prefix', async () => {
    expect(await world.run('ls', ['shop'], ALICE)).toMatchObject({
      exitCode: 0,
      stdout: containing('shop/secret.token'),
    });
    expect(await world.run('ls', ['orders', '--output', 'name'])).toMatchObject({
      exitCode: 0,
      stdout: 'orders/color\n',
    });
    expect((await world.json('ls', ['shop.db'])).document).toEqual({
      keys: [{ key: 'shop/db.url', version: 0, dataLength: 9 }],
    });
    expect((await world.json('ls', ['none'])).document).toEqual({ keys: [] });
  });

  it('reports unreadable keys', async () => {
    const { exitCode, stdout, stderr } = await world.run('ls', ['--output', 'name']);
    expect({ exitCode, stdout }).toEqual({ exitCode: 9, stdout: 'orders/color\nshop/color\nshop/db.url\n' });
    expect(stderr).toContain('"/config/shop/secret" cannot be read');
  });
});

describe('config rm', () => {
  it('removes one key, which must exist', async () => {
    expect(await world.run('rm', ['shop/color'])).toMatchObject({
      exitCode: 0,
      stdout: `shop/color: deleted (on ${CONNECT})\n`,
    });
    expect(await world.json('rm', ['shop/color'])).toMatchObject({ exitCode: 3 });
    expect(await world.json('rm', ['shop/db.url', '--version', '7'])).toMatchObject({ exitCode: 4 });
    expect(textOf('/config/shop/db/url')).toBe('jdbc:shop');
  });

  it('removes all keys below a prefix after confirmation', async () => {
    expect(await world.json('rm', ['orders', '--recursive'])).toMatchObject({ exitCode: 2 });
    expect((await world.json('rm', ['orders', '--recursive', '--yes'])).document).toMatchObject({
      changed: [{ key: 'orders/color', action: 'deleted' }],
    });
    expect(await world.json('rm', ['orders', '--recursive', '--yes'])).toMatchObject({ exitCode: 3 });
    expect(await world.run('rm', ['shop', '--recursive', '--version', '1'])).toMatchObject({ exitCode: 2 });
  });
});
