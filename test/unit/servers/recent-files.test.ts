import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readRecentFiles, type Purpose } from '../../../src/servers/copies/recent-files.js';
import { logOf, snapshotOf } from '../../support/data-files.js';

/** Returns the files that are read from a server with a snapshot at each of these zxids, and a log after each. */
async function listRead(zxids: readonly bigint[], purpose: Purpose): Promise<string[]> {
  const files = new Map(
    zxids.flatMap((zxid): [string, Buffer][] => [
      [`snapshot.${zxid.toString(16)}`, snapshotOf('', { mzxid: zxid })],
      [`log.${(zxid + 1n).toString(16)}`, logOf(zxid + 1n, 16)],
    ]),
  );
  const read: string[] = [];
  const location = {
    folders: new Map([['/zk/version-2', new Map(Array.from(files, ([name, { length }]) => [name, length]))]]),
    read(path: string) {
      read.push(path.replace('/zk/version-2/', ''));
      return Readable.from([files.get(read.at(-1) ?? '')]);
    },
  };
  await readRecentFiles({ settings: new Map(), members: new Map(), dataFolders: ['/zk'], location }, purpose);
  return read;
}

const inEpoch = (epoch: bigint, count: number): bigint[] =>
  Array.from({ length: count }, (_, index) => (epoch << 32n) + 16n * BigInt(index));
const OLD = [1n, 2n, 3n, 4n, 5n, 6n].flatMap((epoch) => inEpoch(epoch, 50));

it('the check of an old server adds only the start of its oldest log to what a restart needs', async () => {
  expect(await listRead(OLD, 'check')).toEqual([
    'snapshot.600000310',
    'log.600000301',
    'log.600000311',
    'log.100000001',
  ]);
});

it('the check of a server reads the logs around a recent election, but only one snapshot', async () => {
  const read = await listRead([...OLD, ...inEpoch(7n, 2)], 'check');
  expect(read).toEqual(expect.arrayContaining(['log.600000311', 'log.700000001']));
  expect(read.filter((name) => name.startsWith('snapshot'))).toEqual(['snapshot.700000010']);
});

it('a recovery also reads the logs around the last three elections', async () => {
  const read = await listRead(OLD, 'recovery');
  expect(read).toEqual(expect.arrayContaining(['log.300000311', 'log.400000001', 'log.600000001']));
  expect(read).toHaveLength(14);
});
