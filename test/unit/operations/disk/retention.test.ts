import { describe, expect, it } from 'vitest';
import { missingFiles } from '../../../../src/cluster/observe/files/running-files.js';
import type { DataFile } from '../../../../src/operations/disk/list-files.js';
import { findLostHistory } from '../../../../src/operations/disk/lost-history.js';
import { inRemovalOrder, parseRetainCount, selectObsolete } from '../../../../src/operations/disk/retention.js';
import { logsSince, snapshotsIn, zxidIn } from '../../../../src/zookeeper/files/index.js';

const toFiles = (kind: string, suffixes: string): DataFile[] =>
  suffixes.split(' ').map((suffix) => {
    const name = `${kind}.${suffix}`;
    return { name, path: name, zxid: zxidIn(name), sizeBytes: 1, usedBytes: 1, modifiedAtMs: 0, identity: '' };
  });

async function listRemovals(snapshots: string, logs: string, keep: number, damaged: string[] = []): Promise<string[]> {
  const files = { snapshots: toFiles('snapshot', snapshots), logs: toFiles('log', logs) };
  const { obsolete } = await selectObsolete(files, keep, async ({ name }) => !damaged.includes(name));
  return inRemovalOrder(obsolete).map(({ name }) => name);
}

describe('a purge', () => {
  it('keeps the log that spans the oldest kept snapshot', async () => {
    expect(await listRemovals('0 10 20 30', '1 f 1f 2f', 2)).toEqual(['snapshot.0', 'snapshot.10', 'log.1', 'log.f']);
  });

  it('keeps a log that spans several snapshots', async () => {
    expect(await listRemovals('0 10 20 30', '1 31', 2)).toEqual(['snapshot.0', 'snapshot.10']);
  });

  it('does not count a damaged snapshot as kept', async () => {
    expect(await listRemovals('0 10 20 30', '1 f 1f 2f', 2, ['snapshot.30'])).toEqual(['snapshot.0', 'log.1']);
  });

  it('removes nothing without enough intact snapshots', async () => {
    expect(await listRemovals('0 10 20', '1 f 1f', 2, ['snapshot.0', 'snapshot.10'])).toEqual([]);
  });

  it('counts two files of the same state as one snapshot', async () => {
    expect(await listRemovals('0 10 20 20.gz', '1', 2)).toEqual(['snapshot.0']);
  });

  it('leaves complete files after each removal, also for an old progress record', async () => {
    const snapshots = '0 10 20 30 40';
    const logs = '1 f 1f 2f 3f';
    const all = [...toFiles('snapshot', snapshots), ...toFiles('log', logs)].map(({ name }) => name);
    const recorded = { zxid: '0x15', snapshot: 'snapshot.10', logs: ['log.f'], process: 'a' };
    const running = { process: 'a', listedAt: '', progress: '', damagedLogs: [], lostOpenLogs: [] };
    const newest = { snapshot: 'snapshot.40', isWritingSnapshot: false, isNewestSnapshotTruncated: false };
    let remaining = all;
    for (const removed of await listRemovals(snapshots, logs, 2)) {
      remaining = remaining.filter((name) => name !== removed);
      for (const zxid of snapshotsIn(remaining).map(zxidIn))
        expect(logsSince(remaining, zxid), removed).toEqual(logsSince(all, zxid));
      expect(missingFiles({ ...running, ...newest, logs: logsSince(remaining, 0n) }, recorded)).toEqual([]);
    }
    expect(remaining).toEqual(['snapshot.30', 'snapshot.40', 'log.2f', 'log.3f']);
  });

  it('keeps as many snapshots as the server would', () => {
    expect([undefined, '1', '30'].map(parseRetainCount)).toEqual([3, 3, 30]);
  });
});

describe('the lost history', () => {
  const startAt = (timeMs: number) => ({ changesMs: timeMs, statesMs: timeMs });
  const moves = (fromMs: number, untilMs: number) => ({ before: startAt(fromMs), after: startAt(untilMs) });
  const period = { from: '1970-01-01T00:00:01.000Z', until: '1970-01-01T00:00:09.000Z' };

  it('ends where every member keeps its files', () => {
    expect(findLostHistory([moves(2000, 9000), moves(1000, 5000)])).toEqual({ changes: period, states: period });
  });

  it('is not hidden by a stopped member that keeps old files', () => {
    expect(findLostHistory([moves(1000, 9000), moves(500, 500)])).toEqual({ changes: period, states: period });
  });

  it('includes the states from before the oldest snapshot was written', () => {
    const before = { changesMs: 1000, statesMs: 7000 };
    expect(findLostHistory([{ before, after: startAt(9000) }]).states).toEqual(period);
  });

  it('is empty if no member loses any', () => {
    expect(findLostHistory([moves(1000, 1000)])).toEqual({ changes: null, states: null });
  });
});
