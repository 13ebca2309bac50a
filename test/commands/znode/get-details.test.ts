import { beforeEach, describe, expect, it } from 'vitest';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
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
