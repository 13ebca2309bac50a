/** A signal stops the reading of a large file, also while it is only being checked. */
import { mkdir, writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { beforeEach, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { findBackupToSetAside, setBackupAside } from '../../../src/operations/backup/retention.js';
import { openFolder, readBackup } from '../../../src/operations/data/index.js';
import type { BackupManifest } from '../../../src/operations/data/formats/manifest.js';
import { openSnapshotFile } from '../../../src/operations/data/sources/local-files.js';
import { readExport } from '../../../src/znodes/index.js';
import { snapshotOf } from '../../support/data-files.js';
import { useFolder } from '../../support/worlds/backup-world.js';

const inFolder = useFolder();
const terminated = new ZkdError('terminated', 'Terminated by SIGTERM');
let controller: AbortController;
beforeEach(() => void (controller = new AbortController()));

it('an export is not unpacked after a signal', async () => {
  async function* readThenAbort(): AsyncGenerator<Buffer> {
    yield* Readable.from([gzipSync('\n'.repeat(1000))]) as AsyncIterable<Buffer>;
    controller.abort(terminated);
  }
  await expect(readExport(readThenAbort(), controller.signal)).rejects.toBe(terminated);
});

it('a backup is neither called damaged nor replaced after a signal', async () => {
  const file = inFolder('backup.tar.gz');
  await writeFile(file, gzipSync(Buffer.alloc(1024)));
  controller.abort(terminated);
  const backup = { unacceptedLoss: {} } as BackupManifest;
  await expect(readBackup(file, controller.signal)).rejects.toBe(terminated);
  await expect(findBackupToSetAside(file, backup, controller.signal)).rejects.toBe(terminated);
  await expect(setBackupAside(file, 'kept.tar.gz', controller.signal)).rejects.toBe(terminated);
});

it("a server's files are not read after a signal", async () => {
  await mkdir(inFolder('data'));
  const file = inFolder('data/copy');
  await writeFile(file, snapshotOf('the tree'));
  const folder = await openFolder(inFolder('data'), controller.signal);
  controller.abort(terminated);
  await expect(buffer(folder.read(file, 1))).rejects.toBe(terminated);
  await expect(openSnapshotFile(file, controller.signal)).rejects.toBe(terminated);
});
