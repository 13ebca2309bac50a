import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { useSmallTree, world } from '../../support/fixtures/small-tree.js';
import { signalsFromNow } from '../../support/signals.js';

useSmallTree();

it('znode import stops waiting for stdin when it is interrupted', async () => {
  const signal = signalsFromNow();
  let isReleased = false;
  const unref = (): void => {
    isReleased = true;
  };
  const input = Object.assign(new Readable({ read: () => signal('SIGINT') }), { unref });
  expect(await world.run('import', ['-', '/copy'], { input })).toMatchObject({
    exitCode: 130,
    sessionStates: ['closed'],
  });
  expect(isReleased).toBe(true);
});
