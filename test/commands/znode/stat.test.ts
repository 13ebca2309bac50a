import { describe, expect, it } from 'vitest';
import { useJsonZnode, world } from '../../support/fixtures/json-znode.js';

useJsonZnode();

describe('znode stat', () => {
  it('prints the versions, times, size and kind', async () => {
    const { stdout, exitCode } = await world.run('stat', ['/app/config']);
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(
      /^kind +persistent\nversion +0\ndata +16 bytes\nchildren +0\ncreated +\S+Z \(0x\w+\)\nmodified /,
    );
  });

  it('exits with 3 for a missing node', async () => {
    expect(await world.json('stat', ['/none'])).toMatchObject({
      exitCode: 3,
      document: { error: { details: { path: '/none' } } },
    });
  });
});
