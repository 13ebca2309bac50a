import { expect, it } from 'vitest';
import { ReadWindow } from '../../../src/zookeeper/session/read-window.js';

/** Starts all reads at once and completes them in order. Returns the bytes in flight before each reply. */
async function bytesUnderWay(sizes: readonly number[], areKnown = false): Promise<number[]> {
  const window = new ReadWindow();
  const underWay: number[] = [];
  const expected = (size: number) => (areKnown ? size : undefined);
  for (const size of sizes) void Promise.resolve(window.enter(expected(size))).then(() => underWay.push(size));
  const sums: number[] = [];
  for (const size of sizes) {
    await Promise.resolve();
    sums.push(underWay.reduce((sum, one) => sum + one, 0));
    expect(underWay.shift()).toBe(size);
    window.leave(size, expected(size));
  }
  return sums;
}

const MEBIBYTE = 1024 ** 2;
const times = (count: number, size: number): number[] => Array.from({ length: count }, () => size);

it('large znodes are read four megabytes at a time, from the first one on', async () => {
  expect(Math.max(...(await bytesUnderWay(times(100, MEBIBYTE))))).toBe(4 * MEBIBYTE);
});

it('small znodes are read 32 at a time, and fewer as soon as a large one has come', async () => {
  const sums = await bytesUnderWay([...times(3000, 1), ...times(100, MEBIBYTE)]);
  expect([sums[2000], Math.max(...sums), sums[3032]]).toEqual([32, 32 * MEBIBYTE, 4 * MEBIBYTE]);
});

it('thousands of znodes are read at a time if they are known to be small, and large ones stay within the window', async () => {
  const sums = await bytesUnderWay([...times(3000, 1), ...times(100, MEBIBYTE)], true);
  expect([(sums[0] ?? 0) % MEBIBYTE, Math.floor(Math.max(...sums) / MEBIBYTE)]).toEqual([3000, 4]);
});

it('znodes that are larger than the window are read one at a time', async () => {
  expect((await bytesUnderWay(times(10, 8 * MEBIBYTE))).slice(3)).toEqual(times(7, 8 * MEBIBYTE));
});
