/** The flags of the reading commands that show more than names or bytes. */
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { flagsOf, loadCommands } from '../../support/commands.js';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

const commands = await loadCommands();
let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
});

it('every command with --recursive accepts both -r and -R', async () => {
  const flags = [...commands].flatMap(([id, command]) => {
    const flag = flagsOf(command)['recursive'];
    return flag ? [{ id, letters: [flag.char, ...(flag.aliases ?? [])].toSorted() }] : [];
  });
  expect(flags.length).toBeGreaterThan(5);
  expect(flags).toEqual(flags.map(({ id }) => ({ id, letters: ['R', 'r'] })));
  expect((await world.run('ls', ['/app', '-r'])).stdout).toBe('config\n');
});

it('znode get --pretty keeps 64-bit numbers exact', async () => {
  world.znodes.put('/app/config', { data: '{"id":9007199254740993}' });
  expect((await world.run('get', ['/app/config', '--pretty'])).stdout).toBe('{\n  "id": 9007199254740993\n}\n');
});

describe('znode get --stat', () => {
  it.each([
    ['blue', 'blue\n'],
    ['blue\n', 'blue\n'],
    ['', ''],
  ])('starts the stat on a new line after the data %j', async (data, expected) => {
    world.znodes.put('/app/config', { data });
    const stat = (await world.run('stat', ['/app/config'])).stdout;
    expect((await world.run('get', ['-s', '/app/config'])).stdout).toBe(`${expected}${stat}`);
  });
});

describe('znode ls --data', () => {
  beforeEach(() => {
    world.znodes.put('/app/config/below', { data: 'a\nb\n' });
    world.znodes.put('/app/logo', { data: Buffer.from([0xff, 0]) });
    world.znodes.put('/app/packed', { data: gzipSync('unpacked') });
  });

  it('shows each value in one line', async () => {
    world.znodes.put('/app/long', { data: 'x'.repeat(5000) });
    expect((await world.run('ls', ['/app', '--data', '-r'])).stdout).toBe(`NAME          DATA
config        blue
config/below  a\\nb
logo          (binary, 2 bytes)
long          ${'x'.repeat(400)}… (5000 bytes)
packed        unpacked
`);
  });

  it('has the stored bytes in JSON', async () => {
    expect((await world.json('ls', ['/app', '--data'])).document['nodes']).toMatchObject([
      { name: 'config', data: 'blue', base64: null, stat: { numChildren: 1 } },
      { name: 'logo', data: null, base64: '/wA=' },
      { name: 'packed', base64: gzipSync('unpacked').toString('base64') },
    ]);
  });

  it('marks data that may not be read, and exits with 9', async () => {
    world.znodes.put('/app/secret', { data: 'x', acl: parseAcl('ip:10.9.9.9:r') });
    const { stdout, exitCode } = await world.run('ls', ['/app', '--data']);
    expect([exitCode, stdout]).toEqual([9, expect.stringMatching(/^secret +\(denied\)$/m)]);
  });

  it('is suggested for a wildcard in znode get', async () => {
    expect((await world.run('get', ['/app/*'])).stderr).toContain('zkd znode ls /app --data');
  });
});

describe('--decode', () => {
  const ENCODED = 'dubbo%3A%2F%2F10.0.0.6%3A20880%2Fa+b%0A';
  const SHOWN = 'dubbo://10.0.0.6:20880/a b\\u000a';
  beforeEach(() => world.znodes.putAll(['/d/100%+', '/d/a+b', `/d/${ENCODED}`]));

  it('shows valid encodings decoded, and leaves other names as they are', async () => {
    expect((await world.run('ls', ['/d', '--decode'])).stdout).toBe(`100%+\na+b\n${SHOWN}\n`);
    expect((await world.run('ls', ['/d', '--decode', '--long'])).stdout).toContain(SHOWN);
    expect((await world.run('tree', ['/d', '--decode'])).stdout).toContain(`└─ ${SHOWN}`);
  });

  it('never prints a path that leads to another znode', async () => {
    world.znodes.put('/app%2Fconfig');
    expect((await world.run('find', ['/', '--name', '^app/', '--decode'])).stdout).toBe('/[app/config]\n');
    expect((await world.run('ls', ['/', '-r', '--decode'])).stdout).toContain('\n[app/config]\n');
  });

  it('keeps the real names for scripts', async () => {
    const decoded = 'dubbo://10.0.0.6:20880/a b\n';
    expect((await world.run('ls', ['/d', '--decode', '-o', 'name'])).stdout).toContain(ENCODED);
    expect((await world.json('ls', ['/d', '--decode'])).document).toMatchObject({
      children: ['100%+', 'a+b', ENCODED],
      decodedChildren: ['100%+', 'a+b', decoded],
    });
    expect((await world.json('find', ['/d', '--name', '0.6:20880', '--decode'])).document).toMatchObject({
      path: `/d/${ENCODED}`,
      decodedName: decoded,
    });
  });

  it('is suggested if a name would match only with it', async () => {
    const { stdout, stderr } = await world.run('find', ['/d', '--name', '0.6:20880']);
    expect([stdout, stderr]).toEqual(['', expect.stringContaining('--decode')]);
  });
});

describe('znode find --lines', () => {
  const grep = async (data: string | Buffer, pattern: string): Promise<string[]> => {
    world.znodes.put('/f', { data });
    return (await world.run('find', ['/f', '--data', pattern, '--lines'])).stdout.split('\n').slice(0, -1);
  };

  it.each([
    ['one\r\ntwo two\r\nthree\r\ntwo', 'two', ['/f:2:two two', '/f:4:two']],
    ['a\nb\n', 'a\\nb', ['/f:1:a']],
    ['a\n\nb\n', 'x*', ['/f:1:a', '/f:2:', '/f:3:b']],
    ['a\nb\n', '$', ['/f:2:b']],
    ['a\u001b[2J', 'a', ['/f:1:a\\u001b[2J']],
    ['a\0', 'a', ['/f: binary data matches']],
  ])('shows where %j matches %s', async (data, pattern, lines) => expect(await grep(data, pattern)).toEqual(lines));

  it('shows the part of a long line that matches, without splitting a character', async () => {
    const [line] = await grep(`${'😀'.repeat(500)}-needle${'😀'.repeat(500)}`, 'needle');
    expect(line).toMatch(/^\/f:1:…😀{30}-needle😀{66,67}…$/u);
  });

  it('lists 1000 lines of a znode, and reports that there are more', async () => {
    expect((await grep('a\n'.repeat(1001), 'a')).slice(999)).toEqual(['/f:1000:a', '/f: more lines match']);
  });

  it('has the lines in JSON, also those of compressed data', async () => {
    world.znodes.put('/f', { data: gzipSync('a\nb') });
    expect((await world.json('find', ['/f', '--data', 'b', '-n'])).document).toMatchObject({
      lines: [{ number: 2, text: 'b' }],
      isBinary: false,
    });
  });

  it('requires --data', async () => expect((await world.run('find', ['/', '--lines'])).exitCode).toBe(2));
});
