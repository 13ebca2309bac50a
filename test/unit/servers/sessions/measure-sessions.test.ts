import { expect, it } from 'vitest';
import { measureSessions } from '../../../../src/servers/sessions/index.js';
import { parseConnections } from '../../../../src/zookeeper/index.js';

const cons = (...lines: [port: number, session: number, received: number][]) =>
  parseConnections(
    lines.map(([port, session, received]) => ` /10.0.0.1:${port}[1](recved=${received},sid=0x${session})`).join('\n'),
  );

it('orders sessions by their requests between two samples, also after a reconnection or a reset', () => {
  const earlier = cons([1, 1, 9000], [2, 2, 10], [3, 3, 500], [4, 4, 70]);
  const later = cons([1, 1, 9001], [2, 2, 106], [9, 3, 600], [4, 4, 3], [5, 5, 20]);
  expect(measureSessions(earlier, later).map(({ session, requests }) => [session, requests])).toEqual([
    ['0x3', 600],
    ['0x2', 96],
    ['0x5', 20],
    ['0x4', 3],
    ['0x1', 1],
  ]);
});
