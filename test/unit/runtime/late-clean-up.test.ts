import { expect, it } from 'vitest';
import { withCleanUp } from '../../../src/runtime/async/clean-up.js';

it('releases what an abandoned step opens after the task has ended, even if an earlier release fails', async () => {
  const defer = await withCleanUp(async (own) => own);
  const released: string[] = [];
  defer(() => Promise.reject(new Error('already closed')));
  defer(() => released.push('shell'));
  await expect.poll(() => released).toEqual(['shell']);
});
