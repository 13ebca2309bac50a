/** Finds and removes the old files of one member. */
import type { ActionContext } from '../../action-context.js';
import type { MemberVolumes } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { RemoteFile, type Shell } from '../../servers/access/index.js';
import { catchDamage, DamageError, LogReader, readSnapshot } from '../../zookeeper/files/index.js';
import { listDataFiles, type DataFile } from './list-files.js';
import type { HistoryChange, HistoryStart } from './lost-history.js';
import { MEMBER_FOLDERS, withMemberShell } from './member-shell.js';
import REMOVE_FILES from './remove-files.sh';
import { inRemovalOrder, selectObsolete, type Retention } from './retention.js';

export interface MemberPlan extends Retention {
  readonly history: HistoryChange;
}

/** Selects the obsolete files, and verifies the checksums of the snapshots that are kept. Changes nothing. */
export function planMember(member: MemberVolumes, keep: number, context: ActionContext): Promise<MemberPlan> {
  return withMemberShell(member, context, async (shell) => {
    const { snapshots, logs } = await listDataFiles(shell, MEMBER_FOLDERS);
    const retention = await selectObsolete({ snapshots, logs }, keep, (snapshot) => isIntact(shell, snapshot));
    const { obsolete } = retention;
    const before = await findHistoryStart(shell, snapshots, logs);
    const after = await findHistoryStart(
      shell,
      snapshots.slice(obsolete.snapshots.length),
      logs.slice(obsolete.logs.length),
    );
    return { ...retention, history: { before, after } };
  });
}

async function isIntact(shell: Shell, { path, sizeBytes }: DataFile): Promise<boolean> {
  const snapshot = await readSnapshot(new RemoteFile(shell, path, sizeBytes).read()).catch(catchDamage);
  return !(snapshot instanceof DamageError);
}

async function findHistoryStart(
  shell: Shell,
  snapshots: readonly DataFile[],
  logs: readonly DataFile[],
): Promise<HistoryStart> {
  const [oldest] = snapshots;
  // The time of a file is rounded down to whole seconds.
  const statesMs = oldest && oldest.modifiedAtMs + 1000;
  return { changesMs: await readFirstTime(shell, logs), statesMs };
}

/** Returns the time of the first transaction in the logs, or undefined if they have none. */
async function readFirstTime(shell: Shell, logs: readonly DataFile[]): Promise<number | undefined> {
  for (const { name, path, sizeBytes } of logs) {
    const reader = new LogReader(name);
    for await (const chunk of new RemoteFile(shell, path, sizeBytes).read()) {
      const [first] = reader.push(chunk);
      if (first) return first.timeMs;
      if (reader.end) break;
    }
  }
  return undefined;
}

/** Removes the obsolete files, unless the oldest snapshot that is kept has changed since the plan was made. */
export async function removeObsolete(
  member: MemberVolumes,
  { kept: [oldest], obsolete }: Retention,
  { engine }: ActionContext,
): Promise<void> {
  if (!oldest) return;
  const paths = inRemovalOrder(obsolete).map(({ path }) => path);
  const command = ['/bin/bash', '-c', REMOVE_FILES, 'remove-files', oldest.path, oldest.identity, ...paths];
  const { exitCode, stderr } = await member.open('write', (container) => engine.exec(container, { command }));
  if (exitCode === 0) return;
  const [cause = ''] = stderr.toString().trim().split('\n');
  throw new ZkdError('failure', cause || `the removal has exited with ${exitCode}`);
}
