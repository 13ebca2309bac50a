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

useConfigPrompts();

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
