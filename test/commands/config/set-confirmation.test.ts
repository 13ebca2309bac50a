import { beforeEach, describe, expect, it } from 'vitest';
import { useConfigPrompts, world } from '../../support/fixtures/config-prompts.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useConfigPrompts();

describe('config set', () => {
  beforeEach(() => world.znodes.put('/zkd/config/staged/abandoned', { data: '/config' }));

  it('neither creates the root nor removes staged changes if it is rejected', async () => {
    const before = world.znodes.tree.zxid;
    expect((await world.run('set', ['shop/color', 'red', '--root', '/new', '--version', '3'])).exitCode).toBe(4);
    expect(world.znodes.tree.zxid).toBe(before);
  });

  it('writes nothing and prints no value in a dry run', async () => {
    const before = world.znodes.tree.zxid;
    const preview = async (...argv: string[]) => (await world.run('set', [...argv, '--dry-run'])).stdout;
    expect(await preview('shop/color', 'red')).toBe(`shop/color: would be changed (on ${CONNECT})\n`);
    expect(await preview('shop/color', 'blue')).toContain('already has this value');
    expect(await preview('shop/color', 'red', '--root', '/new')).toContain('would be created');
    expect(world.znodes.tree.zxid).toBe(before);
  });

  it('does not finish an interrupted change in a dry run, but compares with its values', async () => {
    const state = { version: 1, revision: 1, pending: 'killed', recent: [] };
    world.znodes.put('/zkd/config/staged/killed/0', { data: '[["shop/color",3,true]]\nred' });
    world.znodes.put('/zkd/config/roots/config', { data: JSON.stringify(state) });
    const before = world.znodes.tree.zxid;
    const { document } = await world.json('set', ['shop/color', 'blue', '--version', '1', '--dry-run']);
    expect(document).toEqual({ changed: [{ key: 'shop/color', action: 'changed' }], version: 1, dryRun: true });
    expect(world.znodes.tree.zxid).toBe(before);
  });

  it('keeps --version and --dry-run in its suggestions', async () => {
    const { stderr } = await world.run('set', ['shop/color', '--version', '3', '--dry-run']);
    expect(stderr).toMatch(/zkd config set shop\/color --file FILE --version 3 .* --dry-run/);
  });
});
