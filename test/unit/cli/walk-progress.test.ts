import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SILENT_PROGRESS } from '../../../src/cli/terminal/progress.js';
import { WalkProgress, type WalkProgressOptions } from '../../../src/cli/terminal/walk-progress.js';

beforeEach(
  () =>
    void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] }),
);
afterEach(() => void vi.useRealTimers());

function display(options: Partial<WalkProgressOptions> = {}) {
  const steps = new Map<string, string>();
  const messages: string[] = [];
  const progress = {
    ...SILENT_PROGRESS,
    update: (step: string, note: string) => void steps.set(step, note),
    remove: (step: string) => void steps.delete(step),
  };
  const walks = new WalkProgress({
    isOnTerminal: true,
    openProgress: () => Promise.resolve(progress),
    printInfo: (text) => messages.push(text),
    countTree: () => Promise.resolve(2_000_000),
    narrowing: 'pass a path',
    ...options,
  });
  return { walks, steps, messages };
}

const walkOf = (root: string, isLimited = false) => ({ root, isLimited, nodes: 0 });

describe('the progress of a walk', () => {
  it('appears for a stalled walk even if its timer fires a little early', async () => {
    const { walks, steps } = display();
    walks.observe(walkOf('/app'));
    const laggingClock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 999);
    await vi.advanceTimersByTimeAsync(1000);
    laggingClock.mockRestore();
    await vi.advanceTimersByTimeAsync(5000);
    expect(steps.get('read /app')).toMatch(/^0 znodes/);
  });

  it('appears after a second even without a znode, counts overlapping walks together, and disappears', async () => {
    const { walks, steps, messages } = display();
    const ends = [walks.observe(walkOf('/app')), walks.observe(walkOf('/app/a'))];
    await vi.advanceTimersByTimeAsync(900);
    expect(steps.size).toBe(0);
    await vi.advanceTimersByTimeAsync(200);
    expect(steps.get('read /app')).toMatch(/^0 znodes/);
    walks.observe({ ...walkOf('/app/b'), nodes: 7 }).onEnd();
    await vi.advanceTimersByTimeAsync(300);
    expect(steps.get('read /app')).toMatch(/^7 znodes/);
    for (const { onEnd } of ends) onEnd();
    expect([steps.size, messages, vi.getTimerCount()]).toEqual([0, [], 0]);
  });

  it('has the total of a whole large tree, and says how to narrow the search', async () => {
    const { walks, steps, messages } = display();
    walks.observe(walkOf('/'));
    await vi.advanceTimersByTimeAsync(2100);
    expect(steps.get('read /')).toMatch(/^0 of 2000000 znodes/);
    expect(messages).toEqual([
      'This command reads the whole tree, which has 2000000 znodes. To read only a part, pass a path.',
    ]);
  });

  it.each([
    ['the tree is small', walkOf('/'), { countTree: () => Promise.resolve(100) }],
    ['its depth is limited', walkOf('/', true), {}],
    ['the command takes no path', walkOf('/'), { narrowing: undefined }],
  ])('gives no advice if %s', async (_, walk, options) => {
    const { walks, steps, messages } = display(options);
    walks.observe(walk);
    await vi.advanceTimersByTimeAsync(2100);
    expect([steps.size, messages]).toEqual([1, []]);
  });

  it('reaches a log only for a large walk after ten seconds, and never after the end of the command', async () => {
    const { walks, steps } = display({ isOnTerminal: false });
    const { onLarge } = walks.observe(walkOf('/app'));
    expect(vi.getTimerCount()).toBe(0);
    await vi.advanceTimersByTimeAsync(4000);
    onLarge();
    await vi.advanceTimersByTimeAsync(5000);
    expect(steps.size).toBe(0);
    await vi.advanceTimersByTimeAsync(1100);
    expect(steps.size).toBe(1);
    walks.close();
    expect([steps.size, vi.getTimerCount()]).toEqual([0, 0]);
  });
});
