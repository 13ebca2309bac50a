/** Backs up an ensemble before a restore replaces its data. */
import { join } from 'node:path';
import { messageOf, ZkdError } from '../errors.js';
import { backupName, checkBackupFile, writeBackupFile } from './backup-file.js';
import { backUp, type BackupContext, type BackupRequest } from './backup.js';
import { cmd } from '../runtime/text/suggestion.js';
import { findBackupMembers } from '../cluster/index.js';

export interface SaveOptions extends Pick<BackupRequest, 'since'> {
  readonly folder: string;
  readonly acceptDataLoss: boolean;
  /** An earlier restore was killed: if the ensemble has no quorum, its old data has gone already. */
  readonly isUnfinished: boolean;
}

const fileIn = (folder: string, name: string): string => join(folder, backupName(`${name}-before-restore`, new Date()));

/** Backs up the data that is going to be replaced. Returns null if that is impossible, and the data may be lost. */
export async function savePresent(
  name: string,
  options: SaveOptions,
  context: BackupContext,
): Promise<{ readonly file: string; readonly zxid: string } | null> {
  const file = fileIn(options.folder, name);
  try {
    const { zxid } = await backUp(
      { name, verify: true, isRepeatable: true, since: options.since },
      (bytes) => writeBackupFile(file, bytes),
      context,
    );
    return { file, zxid };
  } catch (error) {
    refuseUnlessAccepted(error, { ...options, name, file }, context);
    return null;
  }
}

/** Rejects like {@link savePresent} if no member can be copied or the folder is not writable, but writes nothing. */
export async function checkSavePresent(name: string, options: SaveOptions, context: BackupContext): Promise<void> {
  const file = fileIn(options.folder, name);
  try {
    await findBackupMembers(context.engine, name, context);
    await checkBackupFile(file);
  } catch (error) {
    refuseUnlessAccepted(error, { ...options, name, file }, context);
  }
}

/** Throws after a failed backup, unless the restore may continue without it. */
function refuseUnlessAccepted(
  error: unknown,
  { name, file, acceptDataLoss, isUnfinished }: SaveOptions & { readonly name: string; readonly file: string },
  context: BackupContext,
): void {
  const code = error instanceof ZkdError ? error.code : 'failure';
  if (context.signal.aborted || code === 'engine-unavailable') throw error;
  const hasNoQuorum = code === 'zookeeper-unavailable';
  if (isUnfinished && hasNoQuorum) return;
  const message = `The present data of ensemble "${name}" cannot be backed up before it is replaced: ${messageOf(error)}`;
  if (acceptDataLoss) {
    context.observer.caution(message);
    return;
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
