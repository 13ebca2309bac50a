import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAcl } from '../../../src/zookeeper/index.js';
import {
  ALICE,
  containing,
  folder,
  RESTRICTED_ACL,
  textOf,
  useConfigKeys,
  world,
} from '../../support/fixtures/config-keys.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useConfigKeys();

describe('config set', () => {
  it('stores NAME=VALUE after an application as it is, and suggests the key without showing the value', async () => {
    const { exitCode, stderr } = await world.run('set', ['blog', 'db.url=hidden']);
    expect([exitCode, textOf('/config/blog')]).toEqual([0, 'db.url=hidden']);
    expect(stderr).toContain('zkd config set blog/db.url VALUE');
    expect(stderr).not.toContain('hidden');
  });

  it.each([
    ['blog/options', 'mode=fast'],
    ['blog', 'http://db/?mode=fast'],
    ['blog', 'YQ=='],
  ])('does not suggest another key for %s %s', async (key, value) => {
    expect(await world.run('set', [key, value])).toMatchObject({ exitCode: 0, stderr: '' });
  });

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
