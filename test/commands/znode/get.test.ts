import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { useJsonZnode, world } from '../../support/fixtures/json-znode.js';

useJsonZnode();

describe('znode get', () => {
  it('writes the bytes as they are and nothing else', async () => {
    const bytes = randomBytes(5000);
    world.znodes.put('/app/logo', { data: bytes });
    const { bytes: got, stderr, exitCode, openings } = await world.run('get', ['/app/logo']);
    expect({ stderr, exitCode, openings }).toEqual({ stderr: '', exitCode: 0, openings: [] });
    expect(got.equals(bytes)).toBe(true);
    expect((await world.run('get', ['/app/config'])).stdout).toBe('{"color":"blue"}');
    expect((await world.run('get', ['/app'])).stdout).toBe('');
  });

  it('prints text as text and everything else as base64 with --json', async () => {
    world.znodes.put('/app/logo', { data: Buffer.from([0xff, 0x00]) });
    expect((await world.json('get', ['/app/config'])).document).toEqual({
      path: '/app/config',
      data: '{"color":"blue"}',
      base64: null,
      stat: expect.objectContaining({
        version: 0,
        dataLength: 16,
        kind: 'persistent',
        ephemeralOwner: null,
        ttlMs: null,
      }) as object,
    });
    expect((await world.json('get', ['/app/logo'])).document).toMatchObject({ data: null, base64: '/wA=' });
    expect((await world.json('get', ['/app'])).document).toMatchObject({ data: '', base64: null });
  });

  it('indents JSON with --pretty, and leaves other text unchanged', async () => {
    expect((await world.run('get', ['/app/config', '--pretty'])).stdout).toBe('{\n  "color": "blue"\n}\n');
    world.znodes.put('/app/text', { data: 'not {json' });
    expect((await world.run('get', ['/app/text', '--pretty'])).stdout).toBe('not {json\n');
    expect((await world.json('get', ['/app/config', '--pretty'])).document).toMatchObject({ data: '{"color":"blue"}' });
  });

  it('shows control characters in hex on a terminal', async () => {
    world.znodes.put('/app/logo', { data: '\u001b[31mred' });
    const hex = '00000000  1b 5b 33 31 6d 72 65 64                           |.[31mred|\n';
    expect((await world.run('get', ['/app/logo'], { tty: true })).stdout).toBe(hex);
    expect((await world.run('get', ['/app/logo', '--pretty'])).stdout).toBe(hex);
    // The prompt gets a line of its own; the data stays as it is.
    expect(await world.run('get', ['/app/config'], { tty: true })).toMatchObject({
      stdout: '{"color":"blue"}',
      stderr: '\n',
    });
    expect(await world.run('get', ['/app/config', '--quiet'], { tty: true })).toMatchObject({
      stdout: '{"color":"blue"}',
      stderr: '',
    });
  });

  it('exits with 3 for a missing node, with and without --json', async () => {
    expect(await world.run('get', ['/none'])).toMatchObject({
      exitCode: 3,
      stdout: '',
      stderr: expect.stringContaining('/none') as string,
    });
    expect(await world.json('get', ['/none'])).toMatchObject({
      exitCode: 3,
      document: { error: { code: 'not-found', details: { reason: 'no-node', path: '/none' } } },
    });
  });

  it('exits with 11 for a node that may not be read', async () => {
    world.znodes.put('/secret', { data: 'x', acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    expect(await world.json('get', ['/secret'])).toMatchObject({
      exitCode: 11,
      document: { error: { code: 'denied' } },
    });
  });
});
