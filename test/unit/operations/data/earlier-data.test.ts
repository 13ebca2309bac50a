import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { loadCandidates } from '../../../../src/operations/data/earlier-data.js';
import { zxidIn } from '../../../../src/zookeeper/files/index.js';
import { logOf, snapshotOf, START_MS } from '../../../support/data-files.js';

/** Returns a volume with one file. All volumes were first used at the same time. */
function volumeWith(name: string, content: Buffer) {
  const folders = new Map([['.', new Map([[name, content.length]])]]);
  const isLog = name.startsWith('log.');
  return {
    volume: name,
    subfolder: '/',
    path: '.',
    location: { folders, read: () => Readable.from([content]) },
    myId: undefined,
    startedAtMs: 0,
    writtenAtMs: 0,
    newestSnapshot: isLog ? undefined : zxidIn(name),
    newestLog: isLog ? zxidIn(name) : undefined,
    oldestLog: isLog ? zxidIn(name) : undefined,
  };
}

async function listSnapshots(...folders: ReturnType<typeof volumeWith>[]): Promise<string[]> {
  const { found } = await loadCandidates(folders, {
    containers: [],
    beforeMs: Infinity,
    maxCandidates: 3,
    limitMs: Infinity,
    createVisitor: () => ({ visit() {} }),
    isMatch: () => false,
    signal: new AbortController().signal,
  });
  return found.map(({ snapshots }) => snapshots.volume);
}

const snapshotAt = (mtime: number) => volumeWith('snapshot.4', snapshotOf('4', { mzxid: 4n, mtime }));
const LOGS = volumeWith('log.1', logOf(1n, 6));

it('logs are offered with the snapshot of their own ensemble, and not with that of another', async () => {
  expect(await listSnapshots(LOGS, snapshotAt(START_MS + 4000))).toEqual(['snapshot.4']);
  expect(await listSnapshots(LOGS, snapshotAt(START_MS + 4321))).toEqual([]);
});

it('logs are offered alone only if they start with the first transaction', async () => {
  expect(await listSnapshots(LOGS)).toEqual(['log.1']);
  expect(await listSnapshots(volumeWith('log.5', logOf(5n, 2)))).toEqual([]);
});
