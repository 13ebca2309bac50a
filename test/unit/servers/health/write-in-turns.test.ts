import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { writeInTurns } from '../../../../src/servers/health/probes/write-in-turns.js';
import type { RoundTrip } from '../../../../src/zookeeper/index.js';

const session = { id: 1n, password: Buffer.alloc(16) };
const TRIPS = {
  fast: { outcome: 'done', session, writeMs: 3 },
  slow: { outcome: 'done', session, writeMs: 2500 },
  silent: { outcome: 'silent' },
  closed: { outcome: 'closed' },
} as const satisfies Record<string, RoundTrip>;

it.each<[(keyof typeof TRIPS)[], number[]]>([
  [
    ['slow', 'slow', 'slow'],
    [1, 1, 1],
  ],
  [
    ['slow', 'silent', 'slow', 'slow'],
    [1, 1, 1, 1],
  ],
  [
    ['closed', 'slow', 'slow'],
    [1, 1, 1],
  ],
  [
    ['fast', 'fast', 'fast'],
    [1, 1, 2],
  ],
  [
    ['silent', 'silent', 'silent'],
    [1, 1, 2],
  ],
])('writes concurrently only if that cannot overload a disk: %j', async (members, expected) => {
  const simultaneous: number[] = [];
  let pending = 0;
  await writeInTurns(members, async (member) => {
    pending += 1;
    simultaneous.push(pending);
    await nextTurn();
    pending -= 1;
    return TRIPS[member];
  });
  expect(simultaneous).toEqual(expected);
});
