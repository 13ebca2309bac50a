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

describe('config set APP KEY=VALUE', () => {
  it('writes each key, with all text after the first equals sign as its value', async () => {
    const { exitCode, stdout } = await world.run('set', [
      'shop',
      'LOG_LEVEL=debug',
      'db.url=a?b=c',
      'color=blue',
      'A=',
    ]);
    const values = ['LOG_LEVEL', 'db/url', 'color', 'A'].map((key) => textOf(`/config/shop/${key}`));
    expect([exitCode, values]).toEqual([0, ['debug', 'a?b=c', 'blue', '']]);
    expect(stdout).toMatch(/LOG_LEVEL: created.*db.url: changed.*color: already has this value/s);
  });

  it.each(['Logging:Level', 'level-*', 'db@url'])('takes %j for a key', async (key) => {
    expect(await world.run('set', ['blog', `${key}=debug`])).toMatchObject({ exitCode: 0 });
    expect([textOf(`/config/blog/${key}`), textOf('/config/blog')]).toEqual(['debug', '']);
  });

  it('takes labelled Base64 for the value of a key', async () => {
    expect(await world.run('set', ['blog', 'APP_KEY=base64:YWJjZA=='])).toMatchObject({ exitCode: 0 });
    expect(textOf('/config/blog/APP_KEY')).toBe('base64:YWJjZA==');
  });

  it('rejects a space before the equals sign, which would become part of the key', async () => {
    expect(await world.run('set', ['shop', 'color = red'])).toMatchObject({ exitCode: 2 });
  });

  it.each(['shop/db.url', 'shop.db.url'])('also takes one assignment to the whole key %s', async (key) => {
    expect(await world.run('set', [`${key}=http://db.example/?a=b`])).toMatchObject({ exitCode: 0 });
    expect(textOf('/config/shop/db/url')).toBe('http://db.example/?a=b');
  });

  it('writes no key if one is a secret, which must not be an argument', async () => {
    const { exitCode, stderr } = await world.run('set', ['shop', 'color=red', 'secret.token=exposed1'], ALICE);
    expect([exitCode, textOf('/config/shop/color')]).toEqual([12, 'blue']);
    expect(stderr).not.toContain('exposed1');
  });

  it('writes no key if one is denied', async () => {
    world.znodes.put('/config/shop/fixed', { data: 'old', acl: parseAcl('world:anyone:r') });
    expect(await world.run('set', ['shop', 'color=red', 'fixed=new'])).toMatchObject({ exitCode: 11 });
    expect(textOf('/config/shop/color')).toBe('blue');
  });

  it.each([
    'shop color=red hidden',
    'shop/db url=hidden color=red',
    'color=red size=hidden',
    'shop color=red size=hidden --version 0',
    'shop color=hidden --file -',
    'shop YWJjZGU=',
    'shop base64:YWJjZA==',
    'shop jdbc:h2:hidden;MODE=MySQL',
    'shop =hidden',
    'shop a..hidden=1',
    'shop .a=hidden',
    'shop /LOG=hidden',
    'shop/color=red shop/size=hidden',
    'shop/url=http://hidden size=1',
    'color=hidden',
  ])('rejects "%s" without a change, and without showing a value', async (line) => {
    const { exitCode, stderr } = await world.run('set', line.split(' '), ALICE);
    expect([exitCode, textOf('/config/shop/color')]).toEqual([2, 'blue']);
    expect(stderr).not.toMatch(/hidden|YWJj/);
  });

  it.each([
    ['blog/options', 'mode=fast'],
    ['blog.options', 'mode=fast'],
    ['blog', 'http://db/?mode=fast'],
    ['blog', '/search?q=a'],
    ['blog', '{"filter": "a=b"}'],
    ['blog', '<pool size="3"/>'],
    ['blog', '[pool]\nsize=3'],
    ['blog/a=b', 'fast'],
    ['blog', '-Dmode=fast'],
    ['blog', 'YQ=='],
  ])('does not apply to %s %s', async (key, value) => {
    expect(await world.run('set', [key, '--', value])).toMatchObject({ exitCode: 0, stderr: '' });
    expect(textOf(`/config/${key.replace('.', '/')}`)).toBe(value);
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
