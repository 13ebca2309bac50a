import { expect, it, vi } from 'vitest';
import { FEEDS } from '../../../src/ui/protocol.js';
import { Tab } from '../../../src/ui/tab.js';

it('a feed ends after a result that needed a blocking request, and keeps its warning across progress reports', async () => {
  let hasEnded = false;
  const follow = vi.spyOn(FEEDS.locks, 'follow').mockImplementation(async function* (_, { openLookup }) {
    try {
      const lookup = await openLookup();
      lookup.warn('This can block writes');
      lookup.onBlockingRequest?.();
      yield { state: 'running', nodes: 1 };
      for (const endedAt of ['first', 'second'])
        yield { state: 'found', found: { locks: [], deadlocks: [], isMissing: false }, endedAt };
    } finally {
      hasEnded = true;
    }
  });
  const updates: unknown[] = [];
  const session = { state: 'connected', close: () => Promise.resolve() };
  const context = { connect: () => Promise.resolve({ session }), renderSuggestions: () => [] };
  const tab = new Tab(context as never, (line) => Promise.resolve(updates.push(JSON.parse(line))));
  tab.subscribe(['locks /']);
  await expect.poll(() => hasEnded).toBe(true);
  await tab.close();
  follow.mockRestore();
  expect(updates).toMatchObject([
    { data: { state: 'running' } },
    { data: { endedAt: 'first' }, warnings: ['This can block writes', expect.stringContaining('does not update')] },
  ]);
});
