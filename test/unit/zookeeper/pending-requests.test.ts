import { describe, expect, it } from 'vitest';
import { PendingRequests } from '../../../src/zookeeper/session/pending-requests.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

describe('a request without a reply', () => {
  it('is abandoned at its own deadline, regardless of the others', async () => {
    const pending = new PendingRequests();
    const startedAt = performance.now();
    const end = (ms: number): Promise<number> =>
      new Promise((resolve) =>
        pending.add({ deadline: startedAt + ms, abandon: () => resolve(performance.now() - startedAt) }),
      );
    const answered = { deadline: startedAt + 50, abandon: () => expect.unreachable() };
    pending.add(answered);
    expect(pending.delete(answered)).toBe(true);
    const ends = await Promise.all([300, 100, 200, 100].map(end));
    for (const [index, ms] of [300, 100, 200, 100].entries()) {
      expect(ends[index]).toBeGreaterThanOrEqual(ms);
      expect(ends[index]).toBeLessThan(ms + 5);
    }
  });

  it('gets its full time again with each reply to an earlier request, as on a narrow link', async () => {
    const pending = new PendingRequests();
    const startedAt = performance.now();
    const earlier = [80, 160, 240].map((replyAfterMs) => {
      const request = { deadline: startedAt + 100, abandon: () => undefined };
      pending.add(request);
      return new Promise((resolve) => setTimeout(() => resolve(pending.delete(request)), replyAfterMs));
    });
    await new Promise<void>((abandon) => pending.add({ deadline: startedAt + 100, abandon }));
    expect(performance.now() - startedAt).toBeCloseTo(340, -1);
    expect(await Promise.all(earlier)).toEqual([true, true, true]);
  });

  it('ends immediately if all are abandoned, and a late reply is ignored', () => {
    const pending = new PendingRequests();
    const ended: string[] = [];
    const request = { deadline: performance.now() + 1000, abandon: () => ended.push('abandoned') };
    pending.add(request);
    pending.abandonAll();
    expect([ended, pending.delete(request)]).toEqual([['abandoned'], false]);
  });
});
