import { describe, expect, it, vi } from 'vitest';
import {
  confirmAfter,
  HOLDER,
  holdLock,
  recreateColor,
  TERMINAL,
  useConfigPrompts,
  world,
} from '../../support/fixtures/config-prompts.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useConfigPrompts();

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
