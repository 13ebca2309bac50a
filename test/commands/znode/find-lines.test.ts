import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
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
