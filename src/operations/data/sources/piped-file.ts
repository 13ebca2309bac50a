/** Copies a backup that arrives through a pipe, because it has to be read more than once. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import type { Bytes } from '../../../runtime/streams/tar.js';
import { untilAborted } from '../../../runtime/streams/until-aborted.js';
import type { SourceContext } from './engine-locations.js';
import { TemporaryStore } from '../../../runtime/streams/temporary-store.js';

/** Yields the copy from its start. */
export type FileCopy = () => Bytes;

/** Copies `stdin`, or `file` if it is a pipe, such as that of a process substitution. Otherwise returns undefined. */
export async function copyIfPipe(
  file: string,
  stdin: Bytes | undefined,
  { defer, signal }: SourceContext,
): Promise<FileCopy | undefined> {
  if (!stdin && !(await isPipe(file))) return undefined;
  const store = await TemporaryStore.open(defer);
  await unlessAborted(store.add('pipe/backup', untilAborted(stdin ?? createReadStream(file), signal)), signal);
  const size = store.folders.get('pipe')?.get('backup') ?? 0;
  if (size === 0)
    throw new ZkdError('usage', `Backup "${file}" cannot be read: the pipe is empty`, { details: { file } });
  return () => store.read('pipe/backup', size);
}

async function isPipe(file: string): Promise<boolean> {
  const stats = await stat(file).catch(ignoreError('Reading the backup reports a missing file'));
  return stats?.isFIFO() === true;
}
