import { expect, it } from 'vitest';
import { systemClock } from '../../../src/runtime/async/retry-until.js';
import { poll } from '../../../src/ui/feeds/feed.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

/** Polls with reads of these durations, and returns the time between the last of them and the next one. */
async function measureLastPauseMs(durationsMs: number[]): Promise<number> {
  const read = async () => {
    await systemClock.sleep(durationsMs.shift() ?? 0);
    return performance.now();
  };
  const feed = poll(read, { signal: new AbortController().signal, intervalMs: 1000 });
  let endedAtMs = 0;
  while (durationsMs.length > 0) endedAtMs = (await feed.next()).value;
  return (await feed.next()).value - endedAtMs;
}

it('a feed soon reads again after a single slow read', async () => {
  expect(await measureLastPauseMs([10, 4000])).toBeLessThan(10_000);
});

it('a feed pauses longer if its reads stay slow', async () => {
  expect(await measureLastPauseMs([4000, 4000])).toBeGreaterThan(60_000);
});
