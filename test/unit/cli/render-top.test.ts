import { expect, it } from 'vitest';
import { renderLoad } from '../../../src/cli/render/cluster/top.js';
import { PLAIN_STYLE } from '../../../src/cli/terminal/style.js';
import type { LoadReport, MemberLoad, PathLoad } from '../../../src/operations/top/index.js';

const member: MemberLoad = {
  id: 1,
  address: '127.0.0.1:2181',
  mode: 'standalone',
  intervalMs: 2000,
  requestsPerSecond: 12,
  readsPerSecond: 10,
  writesPerSecond: 2,
  readLatencyMs: 0.2,
  writeLatencyMs: 3,
  fsyncMs: 1,
  outstanding: 0,
  connections: 1,
  error: null,
};
const paths = Array.from({ length: 50 }, (_, index): PathLoad => ({
  path: `/app-${index}`,
  readsPerSecond: 1,
  writesPerSecond: 0,
  readBytesPerSecond: 80,
  writtenBytesPerSecond: 0,
}));
const load: LoadReport = { time: '', members: [member], sessions: null, paths, notes: ['Sessions are missing.'] };
const layout = { style: PLAIN_STYLE, width: 80 };

it('a short window drops the least busy paths, and keeps the members and the notes', () => {
  const firstWords = renderLoad(load, layout, 8).map((line) => line.split(' ')[0]);
  expect(firstWords).toEqual(['MEMBER', '1', '', 'PATH', '/app-0', '/app-1', '', 'Sessions']);
});

it.each([2, 3, 4])('a window of %i rows has no heading without an entry', (height) => {
  const firstWords = renderLoad(load, layout, height).map((line) => line.split(' ')[0]);
  expect(firstWords).toEqual(['MEMBER', '1', '', 'Sessions']);
});
