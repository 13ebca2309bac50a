/** Changes the files of a stopped member, so that it starts a new epoch in which all sessions have ended. */
import type { Engine } from '../../engine/index.js';
import { createRestoreLog, formatEmptySnapshot } from '../../zookeeper/files/index.js';
import { runDataScript, type ScriptTarget } from '../placement/data-scripts.js';
import type { Trim } from '../plan/recovery.js';
import TRIM_FILES from './trim-files.sh';
import WRITE_EPOCH from './write-epoch.sh';

/** Splits a text into arguments, because Linux limits the length of each argument to 128 KB. */
const ARGUMENT_CHUNK = /.{1,65536}/g;

/** Removes the files, and the parts of logs, that do not belong to the chosen state. Safe to repeat. */
export async function trimFiles(engine: Engine, target: ScriptTarget, { files, needsSnapshot }: Trim): Promise<void> {
  if (files.length === 0 && !needsSnapshot) return;
  const snapshot = needsSnapshot ? formatEmptySnapshot().toString('base64') : '';
  const sizes = files.flatMap(({ path, keptBytes }) => [path, String(keptBytes)]);
  await runDataScript(engine, target, 'repair the files', [TRIM_FILES, 'trim-files', snapshot, ...sizes]);
}

export async function startEpoch(
  engine: Engine,
  target: ScriptTarget,
  epoch: number,
  sessions: readonly bigint[],
): Promise<void> {
  const log = createRestoreLog(epoch, sessions, Date.now());
  const parts = log.content.toString('base64').match(ARGUMENT_CHUNK) ?? [];
  const script = [WRITE_EPOCH, 'write-epoch', String(target.member.id), String(epoch), log.name, ...parts];
  await runDataScript(engine, target, 'start a new epoch in the data', script);
}
