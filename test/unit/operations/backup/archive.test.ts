import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { DataCopy } from '../../../../src/operations/backup/archive.js';
import type { DataSource } from '../../../../src/operations/data/sources/data-source.js';
import { unpackArchive } from '../../../../src/engine/docker/archive.js';
import { END_OF_TAR } from '../../../../src/runtime/streams/tar.js';
import { flipped, logOf, snapshotOf, sourceWith } from '../../../support/data-files.js';
import { failureOf } from '../../../support/failure-of.js';

const unpack = (bytes: Buffer) => unpackArchive(Readable.from([bytes]));

async function copy(source: DataSource): Promise<Map<string, Buffer>> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of new DataCopy(source).parts()) chunks.push(chunk);
  const files = await unpack(Buffer.concat([...chunks, END_OF_TAR]));
  return new Map([...files].map(([name, { content }]) => [name, content]));
}

const SNAPSHOT = snapshotOf('the tree');
const LOG = logOf(1n, 7);

it('copies the zeros at the end of a log without reading them', async () => {
  const size = 3 * 1024 ** 2 + 5;
  async function* content(folder: string): AsyncGenerator<Uint8Array, void, undefined> {
    yield folder === 'data' ? SNAPSHOT : LOG;
    if (folder === 'data') return;
    yield Buffer.alloc(1024 ** 2);
    throw new Error('this was not necessary');
  }

  const files = await copy({
    files: { data: new Map([['snapshot.0', SNAPSHOT.length]]), datalog: new Map([['log.1', size]]) },
    read: (folder) => content(folder),
  });
  const expected = Buffer.alloc(size);
  expected.set(LOG);
  expect(files.get('datalog/version-2/log.1')?.equals(expected)).toBe(true);
});

it('fails if an older log was removed or is damaged', async () => {
  const files = { 'snapshot.0': SNAPSHOT, 'log.8': logOf(8n, 2) };
  await expect(copy(sourceWith(files))).rejects.toThrow('the changes between 0x0 and 0x8 (in log.8) are missing');
  await expect(copy(sourceWith({ ...files, 'log.1': flipped(LOG, 400) }))).rejects.toThrow(
    'log.1 is damaged at byte 16',
  );
});

it.each([
  ['the server has no snapshot', { 'log.1': LOG }],
  ['snapshot.0 is truncated', { 'snapshot.0': SNAPSHOT.subarray(0, -1), 'log.1': LOG }],
  ['log.1 is damaged at byte 0', { 'snapshot.0': SNAPSHOT, 'log.1': flipped(LOG, 0), 'log.8': logOf(8n, 2) }],
])('warns against a restart if %s', async (message, files) => {
  const failure = await failureOf(copy(sourceWith(files)));
  expect(failure.message).toContain(message);
  expect(failure.details).toEqual({ reason: 'damaged-files' });
  expect(failure.suggestions.join()).toContain('do not restart');
});
