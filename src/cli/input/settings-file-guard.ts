/**
 * Prevents an ensemble's settings file from being written into a znode or a key, just because `ZKD_FILE` is still set
 * for `cluster up`.
 */
import { stat } from 'node:fs/promises';
import { ZkdError } from '../../errors.js';
import { topicVariableOf } from './topic-variables.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Rejects with `usage` if the file in `ZKD_FILE` contains the settings of an ensemble. */
export async function rejectSettingsFile(path: string, topic: string): Promise<void> {
  if (!(await isSettingsFile(path))) return;
  throw new ZkdError(
    'usage',
    `ZKD_FILE is "${path}", which contains the settings of an ensemble, so it was not written`,
    {
      suggestions: [
        'If the file is for the ensemble, set ZKD_CLUSTER_FILE instead of ZKD_FILE',
        `To write this file, use --file or ${topicVariableOf('ZKD_FILE', topic)}`,
      ],
    },
  );
}

async function isSettingsFile(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignoreError('The command reports an unreadable file itself'));
  // A pipe or /dev/stdin can be read only once.
  if (!stats?.isFile() || path.startsWith('/dev/')) return false;
  const { readSpecFile } = await import('../../cluster/index.js');
  const file = await readSpecFile(path).catch(ignoreError('A file that is not valid as settings is ordinary data'));
  // `{}` and a lone `name` are valid as settings, but more likely to be data.
  return file !== undefined && Object.keys(file.settings).length > 0;
}
