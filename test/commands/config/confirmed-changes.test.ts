import { beforeEach, describe, expect, it, vi } from 'vitest';
import { openFakeSession } from '../../fakes/fake-session.js';
import type { RunOptions } from '../../support/run-command.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld('config');
  world.znodes.put('/config/shop/color', { data: 'blue' });
  world.znodes.put('/config/shop/size', { data: '1' });
});

const TERMINAL = { tty: true, env: { CI: '', NO_COLOR: '1' } };
const HOLDER = '/config/shop/locks/deploy/holder';

/** Answers the prompt with yes, after another client has done `meanwhile`. */
function confirmAfter(meanwhile: () => void): RunOptions {
  const answer = (): boolean => {
    meanwhile();
    return true;
  };
  return { ...TERMINAL, answer };
}

function recreateColor(): void {
  world.znodes.remove('/config/shop/color');
  world.znodes.put('/config/shop/color', { data: 'theirs' });
}

async function holdLock(): Promise<void> {
  world.znodes.put('/config/shop/locks', { data: 'owned by ops' });
  world.znodes.put('/config/shop/locks/deploy');
  const session = await openFakeSession(world.znodes);
  await session.create(HOLDER, Buffer.from('worker-1'), { mode: 'ephemeral' });
}

describe('config rm --recursive', () => {
  it('removes nothing if a key was created again with the same version during the prompt', async () => {
    const options = confirmAfter(recreateColor);
    const { exitCode, stderr } = await world.run('rm', ['shop', '-r'], options);
    expect(exitCode).toBe(4);
    expect(stderr).toContain('it was deleted and created again');
    expect([world.znodes.text('/config/shop/color'), world.znodes.text('/config/shop/size')]).toEqual(['theirs', '1']);
  });

  it('keeps and reports a key that was created during the prompt', async () => {
    const options = confirmAfter(() => world.znodes.put('/config/shop/late', { data: 'theirs' }));
    const { exitCode, stdout, stderr } = await world.run('rm', ['shop', '-r'], options);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`Removed 2 keys below "shop" (on ${CONNECT})`);
    expect(stderr).toContain('did not remove 1 key that appeared while this command was running, such as "shop/late"');
    expect(world.znodes.text('/config/shop/late')).toBe('theirs');
  });

  it('shows ephemeral znodes in the prompt and in a dry run', async () => {
    await holdLock();
    const answer = vi.fn(() => false);
    const { exitCode, stdout } = await world.run('rm', ['shop', '-r'], { ...TERMINAL, answer });
    expect([exitCode, stdout]).toEqual([12, 'shop/locks.deploy.holder is an ephemeral znode of a live session\n']);
    expect(answer).toHaveBeenCalledWith(`On ${CONNECT}: Remove 4 keys below "shop" (1 ephemeral)?`);
    expect((await world.json('rm', ['shop', '-r', '--dry-run'])).document).toMatchObject({
      ephemeral: 1,
      dryRun: true,
    });
    expect(world.znodes.text(HOLDER)).toBe('worker-1');
  });
});

describe('config apply', () => {
  it('writes nothing if a key was created again with the same version during the prompt', async () => {
    const options = confirmAfter(recreateColor);
    const { exitCode } = await world.run('apply', ['-'], { ...options, input: 'shop: {color: green}' });
    expect([exitCode, world.znodes.text('/config/shop/color')]).toEqual([4, 'theirs']);
  });

  it('keeps ephemeral znodes and their parents with --prune, and diff then finds no difference', async () => {
    await holdLock();
    const input = 'shop: {color: blue}';
    const { document, stderr } = await world.json('apply', ['-', '--prune'], { input });
    expect(document['changed']).toEqual([{ key: 'shop/size', action: 'deleted' }]);
    expect(stderr).toContain('--prune keeps 2 keys');
    expect([world.znodes.text(HOLDER), world.znodes.text('/config/shop/locks')]).toEqual(['worker-1', 'owned by ops']);
    expect((await world.run('diff', ['-'], { input })).exitCode).toBe(0);
  });

  it('rejects an impossible change before it prompts, and in a dry run', async () => {
    world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
    const input = 'shop: {db: ""}';
    const answer = vi.fn(() => true);
    expect((await world.run('apply', ['-'], { ...TERMINAL, input, answer })).exitCode).toBe(4);
    expect(answer).not.toHaveBeenCalled();
    expect((await world.run('apply', ['-', '--dry-run'], { input })).exitCode).toBe(4);
  });
});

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
