import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { folder, useJsonZnode, world } from '../../support/fixtures/json-znode.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useJsonZnode();

describe('znode set', () => {
  it('writes the data from an argument, a file or stdin, byte for byte', async () => {
    const bytes = randomBytes(3000);
    await writeFile(join(folder, 'bytes'), bytes);
    const read = async () => (await world.run('get', ['/app/config'])).bytes;
    expect(await world.run('set', ['/app/config', 'green'])).toMatchObject({
      stdout: `/app/config: written, version 1, 5 bytes (on ${CONNECT})\n`,
      stderr: '',
      exitCode: 0,
    });
    expect((await read()).toString()).toBe('green');
    await world.run('set', ['/app/config', '--file', join(folder, 'bytes')]);
    expect((await read()).equals(bytes)).toBe(true);
    await world.run('set', ['/app/config', '-'], { input: 'from stdin\n' });
    expect((await read()).toString()).toBe('from stdin\n');
    expect((await world.json('set', ['/app/config', ''])).document).toMatchObject({
      path: '/app/config',
      created: false,
      stat: { version: 4, dataLength: 0 },
    });
    expect((await read()).toString()).toBe('');
  });

  it('reads stdin only if the data is "-"', async () => {
    expect(await world.run('set', ['/app/config'], { input: 'unasked' })).toMatchObject({ exitCode: 2 });
    expect(world.znodes.text('/app/config')).toBe('{"color":"blue"}');
  });

  it('creates a node only with --create', async () => {
    expect(await world.json('set', ['/new', 'x'])).toMatchObject({
      exitCode: 3,
      document: {
        error: {
          code: 'not-found',
          suggestions: [expect.stringMatching(/^--parents/) as string],
        },
      },
    });
    expect(world.znodes.text('/new')).toBeUndefined();
    expect((await world.json('set', ['/new', 'x', '--create'])).document).toMatchObject({
      created: true,
      stat: { version: 0 },
    });
    expect((await world.json('set', ['/new', 'y', '--create'])).document).toMatchObject({
      created: false,
      stat: { version: 1 },
    });
    expect(world.znodes.text('/new')).toBe('y');
    expect((await world.run('set', ['/no/parent', 'x', '--create'])).exitCode).toBe(3);
  });

  it('does not read the node that it has created, since that could fail', async () => {
    await world.run('set', ['/new', 'x', '--create']);
    expect(world.znodes.requests.map(({ method }) => method).at(-1)).toBe('createWithStat');
  });

  it('names the missing parent of the node to create', async () => {
    const { exitCode, stderr } = await world.run('set', ['/none/below', 'x', '--create']);
    expect([exitCode, stderr]).toEqual([
      3,
      expect.stringContaining('Cannot create "/none/below": "/none" does not exist') as string,
    ]);
    expect(stderr).toContain('Try:   Run the same command with --parents');
    expect(stderr).not.toContain('Caused by');
  });

  it('with --parents creates the znode and its parents, and can be repeated', async () => {
    const set = async (data: string) => (await world.json('set', ['/app/a/b/c', data, '--parents'])).document;
    expect(await set('one')).toMatchObject({ created: true, stat: { version: 0 } });
    expect(await set('two')).toMatchObject({ created: false, stat: { version: 1 } });
    expect(['/app/a/b', '/app/a/b/c'].map((path) => world.znodes.text(path))).toEqual(['', 'two']);
  });

  it('with --parents succeeds in each of several concurrent runs, of which one creates the znode', async () => {
    const runs = await Promise.all(['1', '2', '3'].map((data) => world.json('set', ['/a/b/c', data, '-p'])));
    expect(runs.map(({ document }) => String(document['created'])).sort()).toEqual(['false', 'false', 'true']);
  });

  it('exits with 4 if the node has another version than --version', async () => {
    expect((await world.run('set', ['/app/config', 'one', '--version', '0'])).exitCode).toBe(0);
    expect(await world.json('set', ['/app/config', 'two', '--version', '0'])).toMatchObject({
      exitCode: 4,
      document: { error: { code: 'conflict', details: { reason: 'bad-version' } } },
    });
    expect(world.znodes.text('/app/config')).toBe('one');
  });

  it.each([
    [['/app/config']],
    [['/app/config', 'x', '--file', '/etc/hostname']],
    [['/app/config', 'x', '--create', '--version', '1']],
    [['/app/config', 'x', '--parents', '--version', '1']],
    [['/app/config', 'x', '--version', 'new']],
    [['/app/config', '--file', '/nowhere/at/all']],
  ])('rejects %j', async (argv) => {
    expect(await world.run('set', argv)).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
  });
});

it('znode set succeeds if the znode may be written, but not read', async () => {
  world.znodes.put('/inbox', { acl: [{ scheme: 'world', id: 'anyone', permissions: ['write'] }] });
  expect(await world.run('set', ['/inbox', 'x'])).toMatchObject({ exitCode: 0 });
  expect(await world.run('get', ['/inbox'])).toMatchObject({ exitCode: 11 });
});
