/** Backs up an ensemble before a restore replaces its data. */
import { join } from 'node:path';
import { messageOf, ZkdError } from '../errors.js';
import { backupName, writeBackupFile } from './backup-file.js';
import { backUp, type BackupContext, type BackupRequest } from './backup.js';
import { cmd } from '../runtime/text/suggestion.js';

interface SaveOptions extends Pick<BackupRequest, 'since'> {
  readonly folder: string;
  readonly acceptDataLoss: boolean;
  /** An earlier restore was killed: if the ensemble has no quorum, its old data has gone already. */
  readonly isUnfinished: boolean;
}

/** Backs up the data that is going to be replaced. Returns null if that is impossible, and the data may be lost. */
export async function savePresent(
  name: string,
  { folder, acceptDataLoss, isUnfinished, since }: SaveOptions,
  context: BackupContext,
): Promise<{ readonly file: string; readonly zxid: string } | null> {
  const file = join(folder, backupName(`${name}-before-restore`, new Date()));
  try {
    const { zxid } = await backUp(
      { name, verify: true, isRepeatable: true, since },
      (bytes) => writeBackupFile(file, bytes),
      context,
    );
    return { file, zxid };
  } catch (error) {
    const code = error instanceof ZkdError ? error.code : 'failure';
    if (context.signal.aborted || code === 'engine-unavailable') throw error;
    const hasNoQuorum = code === 'zookeeper-unavailable';
    if (isUnfinished && hasNoQuorum) return null;
    const message = `The present data of ensemble "${name}" cannot be backed up before it is replaced: ${messageOf(error)}`;
    if (acceptDataLoss) {
      context.observer.caution(message);
      return null;
    }
    const isUnwritable = error instanceof ZkdError && error.details['file'] === file;
    throw new ZkdError('refused', message, {
      cause: error,
      suggestions: [
        ...(hasNoQuorum ? [cmd`zkd cluster up ${name}`] : []),
        ...(isUnwritable ? ['Change to a folder with more space, and run the same command there'] : []),
        'The same command with --accept-data-loss',
      ],
      details: { cluster: name, override: '--accept-data-loss' },
    });
  }
}
