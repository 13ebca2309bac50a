/**
 * Saves the restored data to a file while an ensemble is restored to one of its own earlier states. The data may come
 * from several members, so the backup of a single member would not be enough to repeat an interrupted restore.
 */
import { rm } from 'node:fs/promises';
import { findRestoreTarget } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { gzip } from '../../runtime/streams/compress.js';
import { DataCopy, endArchive } from './archive.js';
import { writeBackupFile } from './backup-file.js';
import { formatManifest, MANIFEST_NAME } from '../data/index.js';
import type { RestorePlan } from './plan-restore.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Writes the planned data as a backup. */
export async function writeSource(file: string, { data, backup }: RestorePlan): Promise<void> {
  const { version: _, ...facts } = backup;
  const copy = new DataCopy(data);
  async function* archive(): AsyncGenerator<Uint8Array, void, undefined> {
    yield* copy.parts();
    yield* endArchive({ name: MANIFEST_NAME, content: formatManifest({ ...facts, files: copy.files }) });
  }
  await writeBackupFile(file, gzip(archive()));
}

/** Removes the file, unless an unfinished restore needs it or the engine cannot be queried. */
export async function removeUnusedSource(engine: Engine, name: string, file: string): Promise<void> {
  const target = await findRestoreTarget(engine, name).catch(
    ignoreError('The saved data is kept in case it is needed'),
  );
  if (target && target.earlier?.source !== file) await rm(file, { force: true });
}
