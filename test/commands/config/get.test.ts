import { describe, expect, it } from 'vitest';
import { ALICE, containing, RESTRICTED_ACL, useConfigKeys, world } from '../../support/fixtures/config-keys.js';

useConfigKeys();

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
  it('takes the application and the key as two arguments, but not two keys', async () => {
    expect(await world.run('get', ['shop', 'db.url'])).toMatchObject({ stdout: 'jdbc:shop', exitCode: 0 });
    expect(await world.run('get', ['shop/color', 'db.url'])).toMatchObject({ stdout: '', exitCode: 2 });
  });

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
    expect(await world.run('get', ['shop/color'], { env: { ZKD_CONFIG_ROOT: '/team/config' } })).toMatchObject({
      stdout: 'green',
    });
  });
});

describe('config get APP', () => {
  it('prints the keys with their values', async () => {
    expect(await world.run('get', ['orders'])).toMatchObject({ exitCode: 0, stdout: 'orders:\n  color: red\n' });
  });

  it.each([[[]], [['--json']], [['--format', '{{json .Keys}}']]])(
    'conceals secrets as export does, with %j',
    async (flags) => {
      const { stdout, exitCode } = await world.run('get', ['shop', ...flags], ALICE);
      expect([exitCode, stdout]).toEqual([0, (await world.run('export', ['shop', ...flags], ALICE)).stdout]);
      expect(stdout).toContain('token');
      expect(stdout).not.toContain('hidden');
    },
  );

  it.each(['{{.value}}', '{{.Version}}'])('exits with 3 for %s, which asks for one key', async (template) => {
    expect(await world.run('get', ['orders', '--format', template])).toMatchObject({ exitCode: 3, stdout: '' });
  });

  it('exits with 9 if some keys cannot be read, and with 11 if none can', async () => {
    expect(await world.run('get', ['shop'])).toMatchObject({ exitCode: 9, stdout: containing('blue') });
    world.znodes.put('/config/vault/token', { data: 'hidden', acl: RESTRICTED_ACL });
    expect(await world.run('get', ['vault'])).toMatchObject({ exitCode: 11, stdout: '' });
  });

  it("prints only the default, or the application's own value", async () => {
    expect(await world.run('get', ['orders', '--default', '5'])).toMatchObject({ exitCode: 0, stdout: '5' });
    await world.run('set', ['orders', 'own']);
    expect(await world.run('get', ['orders'])).toMatchObject({ exitCode: 0, stdout: 'own' });
  });

  it('prints nothing for an application without keys, a folder below one, or an empty KEY', async () => {
    expect(await world.run('get', ['none'])).toMatchObject({ exitCode: 3, stdout: '' });
    expect(await world.run('get', ['shop', 'db'])).toMatchObject({ exitCode: 3, stdout: '' });
    expect(await world.run('get', ['orders', ''])).toMatchObject({ exitCode: 2, stdout: '' });
  });
});
