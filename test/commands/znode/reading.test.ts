/** The flags of the reading commands that show more than names or bytes. */
import { beforeEach, describe, expect, it } from 'vitest';
import { loadCommands } from '../../support/commands.js';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
});

it('every command with --recursive accepts both -r and -R', async () => {
  const flags = [...(await loadCommands())].flatMap(([id, command]) => {
    const flag = command.flags?.['recursive'];
    return flag ? [{ id, letters: [flag.char, ...(flag.aliases ?? [])].toSorted() }] : [];
  });
  expect(flags.length).toBeGreaterThan(5);
  expect(flags).toEqual(flags.map(({ id }) => ({ id, letters: ['R', 'r'] })));
  expect((await world.run('ls', ['/app', '-r'])).stdout).toBe('config\n');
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
