/** Runs one table of histories through the three readers of a server's files. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { StoredFiles } from '../../../src/cluster/observe/files/stored-files.js';
import type { Engine } from '../../../src/engine/index.js';
import { readTransactionLogs } from '../../../src/operations/data/read-logs.js';
import { Stock } from '../../../src/zookeeper/files/index.js';
import { flipped, logOf, RESERVE_BYTES, snapshotOf, sourceWith, type Files } from '../../support/data-files.js';

const SNAPSHOT = 0x1_00000000n;
const intact = logOf(SNAPSHOT + 1n, 5);
const usedBytes = intact.length - RESERVE_BYTES;
/** These logs have only four usable transactions. */
const damaged = flipped(intact, 8 * (usedBytes - 3));
const torn = intact.subarray(0, usedBytes - 50);

/** The first log, the start of the second, the quick result, and whether the thorough readers accept the second log. */
const HISTORIES = [
  ['the next transaction', intact, 0x1_00000006n, 'continuous', true],
  ['overlapping logs', intact, 0x1_00000005n, 'continuous', true],
  ['a missing transaction', intact, 0x1_00000007n, 'gap', false],
  ['a new epoch', intact, 0x2_00000001n, 'unknown', true],
  ['epochs without writes', intact, 0x5_00000001n, 'unknown', true],
  ['a new epoch without its start', intact, 0x2_00000002n, 'gap', false],
  ['a torn record that is logged again', torn, 0x1_00000005n, 'continuous', true],
  ['a torn record that is missing', torn, 0x1_00000006n, 'gap', false],
  ['a new epoch after a torn record', torn, 0x2_00000001n, 'unknown', true],
  ['a damaged record that is logged again', damaged, 0x1_00000005n, 'continuous', true],
  // The quick reader verifies no checksums. A server does that when it starts.
  ['a damaged record within an epoch', damaged, 0x1_00000006n, 'continuous', false],
  ['a new epoch after a damaged record', damaged, 0x2_00000001n, 'unknown', false],
  ['no log before a new epoch', undefined, 0x2_00000001n, 'unknown', true],
  ['no log after the snapshot', undefined, 0x1_00000006n, 'gap', false],
] as const;

const filesOf = (first: Buffer | undefined, next: bigint): Files => ({
  'snapshot.100000000': snapshotOf(''),
  ...(first && { 'log.100000001': first }),
  [`log.${next.toString(16)}`]: logOf(next, 3),
});

function storedFiles(files: Files) {
  async function* streamFiles(_container: string, folder: string) {
    for (const [name, content] of Object.entries(files))
      if (name.startsWith('log.') === folder.startsWith('/datalog'))
        yield { path: `${folder}/${name}`, content: Readable.from([content]) };
  }
  return new StoredFiles({ streamFiles } as unknown as Engine, 'member', '', 'zk');
}

async function isRecovered(files: Files, zxid: bigint, committed: bigint[] = []) {
  const inventory = await storedFiles(files).inventory();
  const [copy] = new Stock([{ inventory }], { committed }).copies;
  return (copy?.state?.zxid ?? 0n) > zxid;
}

async function hasFullHistory(files: Files, known: bigint[] = []) {
  for await (const { fault } of readTransactionLogs(sourceWith(files), SNAPSHOT, known))
    if (fault?.kind === 'loss') return false;
  return true;
}

describe.each(HISTORIES)('files with %s', (_name, first, next, quick, isAccepted) => {
  const files = filesOf(first, next);

  it(`are rated "${quick}" by the health check`, async () => {
    expect((await storedFiles(files).data()).continuity).toBe(quick);
  });

  it(`are ${isAccepted ? 'complete' : 'incomplete'} for both a recovery and the history`, async () => {
    expect([await isRecovered(files, next), await hasFullHistory(files)]).toEqual([isAccepted, isAccepted]);
  });
});

it('a known transaction reveals a gap before a new epoch to both a recovery and the history', async () => {
  const next = 0x2_00000001n;
  const known = [0x1_00000007n, next];
  const files = filesOf(intact, next);
  expect([await isRecovered(files, next, known), await hasFullHistory(files, known)]).toEqual([false, false]);
});
