import { beforeEach, describe, expect, it } from 'vitest';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { createTypedWorld } from '../../support/worlds/typed-world.js';

const OTHERS = { hostsFile: 'x', other: [1] };
const SHOP = { ...OTHERS, hosts: ['a', { name: 'b', tags: [] }, ['c']] };
const UNREADABLE = parseAcl('world:anyone:cdwa');

let world: ReturnType<typeof createTypedWorld>;
beforeEach(async () => {
  world = createTypedWorld();
  await world.apply(SHOP);
});

/** Runs the first command that an error suggests. */
async function runSuggestion(stderr: string): Promise<string> {
  const [, id = '', prefix = ''] = /zkd config (\w+) (\S+)/.exec(stderr) ?? [];
  return (await world.run(id, [prefix])).stdout;
}

describe('config rm of a list', () => {
  it.each([[[]], [['--missing-ok']]])('exits with 4 for %j, and suggests a command that shows it', async (flags) => {
    const { exitCode, stderr } = await world.run('rm', ['shop', 'hosts', ...flags]);
    expect(exitCode).toBe(4);
    expect(await runSuggestion(stderr)).toContain('hosts:\n    - a');
    expect(await world.documentOf()).toEqual(SHOP);
  });

  it('removes it with --recursive, also inside another list', async () => {
    expect(await world.run('rm', ['shop', 'hosts[2]', '--recursive', '--yes'])).toMatchObject({ exitCode: 0 });
    expect(await world.documentOf()).toEqual({ ...SHOP, hosts: SHOP.hosts.slice(0, 2) });
    expect((await world.run('rm', ['shop', 'hosts', '--recursive', '--yes'])).stdout).toContain('Removed 3 keys');
    expect(await world.documentOf()).toEqual(OTHERS);
  });

  it('removes only a value that has the same name', async () => {
    await world.run('set', ['shop', 'hosts=x']);
    expect(await world.run('rm', ['shop', 'hosts'])).toMatchObject({ exitCode: 0 });
    expect(await world.documentOf()).toEqual(SHOP);
  });

  it('does not take unreadable elements for missing ones, and ignores other unreadable keys', async () => {
    await using session = await world.open();
    await session.setAcl('/config/shop/other[0]', UNREADABLE);
    expect(await world.run('rm', ['shop', 'other', '--missing-ok'])).toMatchObject({ exitCode: 11 });
    expect(await world.run('rm', ['shop', 'other', '--recursive', '--yes'])).toMatchObject({ exitCode: 11 });
    expect(await world.run('rm', ['shop', 'hosts', '--recursive', '--yes'])).toMatchObject({ exitCode: 0 });
  });

  it('keeps the list if an unreadable element stays', async () => {
    await using session = await world.open();
    await session.setAcl('/config/shop/hosts[0]', UNREADABLE);
    expect(await world.run('rm', ['shop', 'hosts', '--recursive', '--yes'])).toMatchObject({ exitCode: 9 });
    await session.setAcl('/config/shop/hosts[0]', parseAcl('world:anyone:cdrwa'));
    expect(await world.documentOf()).toEqual({ ...OTHERS, hosts: ['a'] });
  });
});

describe('config rm', () => {
  it('suggests a command that shows the empty list which is all that an application has', async () => {
    await world.apply({ hosts: [] }, ['--prune']);
    const { exitCode, stderr } = await world.run('rm', ['shop']);
    expect(exitCode).toBe(4);
    expect(await runSuggestion(stderr)).toContain('hosts: []');
  });

  it.each([[[]], [['--recursive', '--yes']]])('reads no other key for a missing one, with %j', async (flags) => {
    const countRequests = async (): Promise<number> => {
      let count = 0;
      world.znodes.onRequest = () => void (count += 1);
      expect(await world.run('rm', ['shop/missing', '--missing-ok', ...flags])).toMatchObject({ exitCode: 0 });
      return count;
    };
    const before = await countRequests();
    await world.apply({ more: { a: 1, b: 2, c: 3 } });
    expect(before).toBeGreaterThan(0);
    expect(await countRequests()).toBe(before);
  });
});
