/** A history that skips old logs says the same as one that has all transactions in a single log. */
import { describe, expect, it } from 'vitest';
import { findCutoff } from '../../../../src/operations/data/find-cutoff.js';
import { chooseUndo, findDeletionOf, History } from '../../../../src/operations/history/index.js';
import type { DataSource, LogPoint } from '../../../../src/operations/data/index.js';
import { formatLog, type NewTransaction } from '../../../../src/zookeeper/files/transaction-log.js';
import { RESERVE_BYTES, snapshotOf, sourceWith, START_MS, stepsOf, type Step } from '../../../support/data-files.js';

const app = stepsOf(0xan);
const admin = stepsOf(0xbn);
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const WRITE = app.set('/app', 'x');

/** A step, a pause in milliseconds, or an event. `ephemeral` is a snapshot in which `/app` is ephemeral. */
type Item = Step | number | 'since' | 'until' | 'gap' | 'election' | 'snapshot' | 'ephemeral';

const repeat = (count: number, items: (index: number) => Item[]): Item[] =>
  Array.from({ length: count }, (_, index) => items(index)).flat();
const IDLE = repeat(6, () => [WRITE, HOUR]);
const deleteSlowly = (prefix: string): Item[] =>
  repeat(30, (index) => [admin.delete(`/app/${prefix}${index}`), 50_000]);
const TREE = [admin.delete('/app/t/a'), admin.delete('/app/t')];

/** Returns the items as a single log and as logs of two transactions, and the logs that were read completely. */
function build(items: readonly Item[]) {
  const logs: NewTransaction[][] = [[]];
  const snapshots: Record<string, Buffer> = {};
  const marks = new Map<string, { zxid: bigint; timeMs: number }>();
  let zxid = 1n;
  let timeMs = START_MS;
  for (const item of [...IDLE, ...items]) {
    if (typeof item === 'number') timeMs += item;
    else if (item === 'gap') zxid += 1n;
    else if (item === 'election') zxid = (1n << 32n) + 1n;
    else if (item === 'since' || item === 'until') marks.set(item, { zxid, timeMs });
    else if (typeof item === 'string')
      snapshots[`snapshot.${(zxid - 1n).toString(16)}`] = snapshotOf('', { owner: item === 'ephemeral' ? 0xan : 0n });
    else {
      if (logs.at(-1)?.length === 2) logs.push([]);
      logs.at(-1)?.push({ ...item, zxid, timeMs });
      zxid += 1n;
      timeMs += 1;
    }
  }
  const toFile = (log: NewTransaction[]) =>
    [`log.${log[0]?.zxid.toString(16)}`, Buffer.concat([formatLog(log), Buffer.alloc(RESERVE_BYTES)])] as const;
  const toSource = (parts: NewTransaction[][]): DataSource =>
    sourceWith({ ...snapshots, ...Object.fromEntries(parts.map(toFile)) });
  const source = toSource(logs);
  const readLogs = new Set<string>();
  const split: DataSource = {
    ...source,
    async *read(folder, name) {
      yield* source.read(folder, name);
      readLogs.add(name);
    },
  };
  const pointAt = (mark: string, kind: string): LogPoint | undefined => {
    const stamp = marks.get(mark);
    return stamp && (kind === 'zxid' ? { text: '', zxid: stamp.zxid } : { text: '', timeMs: stamp.timeMs });
  };
  return { single: toSource([logs.flat()]), split, readLogs, pointAt, lastZxid: zxid - 1n };
}

async function summarize(source: DataSource, since?: LogPoint, until?: LogPoint) {
  const history = new History({ path: '/app', recursive: true, since, until });
  const events: unknown[] = [];
  for await (const entries of history.read(source, ({ kind }) => events.push(kind))) events.push(...entries);
  const { first, startsBeforeLogs, deletions } = history;
  return { events, first: first?.zxid, startsBeforeLogs, choice: chooseUndo(deletions) };
}

describe.each(['zxid', 'time'])('a period that is selected by %s', (kind) => {
  it.each<[string, Item[]]>([
    ['a recent deletion', ['snapshot', 'since', ...TREE]],
    ['a deletion that has started long before', ['snapshot', ...deleteSlowly('a'), 'snapshot', 'since', ...TREE]],
    [
      'an earlier attempt',
      ['snapshot', ...deleteSlowly('a'), ...repeat(8, () => [WRITE, MINUTE]), 'snapshot', 'since', ...TREE],
    ],
    ['an old snapshot', ['snapshot', ...IDLE, 'since', ...TREE]],
    ['a gap since the snapshot', ['snapshot', WRITE, 'gap', ...IDLE, 'since', ...TREE]],
    ['a gap just before a deletion', ['gap', WRITE, WRITE, WRITE, 'since', ...TREE]],
    ['a gap at its start', ['gap', 'since', WRITE]],
    ['a gap at its end', ['since', WRITE, 'until', WRITE, 'gap', HOUR, ...IDLE]],
    [
      'the release of an old ephemeral znode',
      [app.create('/app', '', true), ...IDLE, 'ephemeral', 'since', app.delete('/app')],
    ],
    ['a clock that was set back', ['since', WRITE, WRITE, -HOUR / 2, WRITE, WRITE, WRITE]],
    [
      'a new leader whose clock is behind',
      [WRITE, HOUR, 'since', WRITE, 'election', -HOUR / 2, ...repeat(12, () => [WRITE])],
    ],
    ['a clock that returns into it', ['since', WRITE, 'until', WRITE, HOUR, WRITE, WRITE, -HOUR - 4, WRITE]],
  ])('skips old logs, and has the same history and cutoff, with %s', async (_, items) => {
    const { single, split, readLogs, pointAt } = build(items);
    const since = pointAt('since', kind) ?? expect.unreachable();
    const until = pointAt('until', kind);
    expect(await summarize(split, since, until)).toEqual(await summarize(single, since, until));
    expect(await findCutoff(split, since)).toEqual(await findCutoff(single, since));
    expect(readLogs).not.toContain('log.1');
  });

  it('lists the old ephemeral znodes that end with a session of ZooKeeper 3.5', async () => {
    const { split, pointAt } = build([app.create('/app/lock', '', true), ...IDLE, 'since', WRITE, app.close()]);
    const { events } = await summarize(split, pointAt('since', kind));
    expect(events).toMatchObject([{ type: 'changed' }, { type: 'deleted', path: '/app/lock' }]);
  });

  it('does not follow the consumer of a queue back to its start', async () => {
    const entry = (index: number): string => `/app/n-${String(index).padStart(10, '0')}`;
    const consume = (index: number): Item[] => [app.create(entry(index)), admin.delete(entry(index)), 10_000];
    const { split, readLogs, pointAt } = build([...repeat(100, consume), 'since', ...consume(100)]);
    expect((await summarize(split, pointAt('since', kind))).events).toHaveLength(2);
    expect(readLogs.size).toBeLessThan(10);
  });

  it('skips later logs', async () => {
    const { split, readLogs, pointAt } = build([WRITE, 'until', WRITE, HOUR, ...IDLE]);
    await summarize(split, undefined, pointAt('until', kind));
    expect([...readLogs]).toEqual(['log.1', 'log.3', 'log.5', 'log.7']);
  });
});

describe('the undo point of a tree', () => {
  it('is the start of a long deletion, and needs no older logs', async () => {
    const { split, readLogs, lastZxid } = build([...deleteSlowly('a'), admin.delete('/app')]);
    expect(await findDeletionOf(split, '/app', lastZxid)).toMatchObject({ first: { zxid: 7n } });
    expect(readLogs).not.toContain('log.1');
  });
});
