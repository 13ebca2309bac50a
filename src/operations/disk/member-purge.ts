/** Finds and removes the old files of one member. */
import type { ActionContext } from '../../action-context.js';
import type { MemberVolumes } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { RemoteFile } from '../../servers/access/index.js';
import { addHistory, isIntact, type FilePlan, type ReadFile } from './file-plan.js';
import { listDataFiles } from './list-files.js';
import { MEMBER_FOLDERS, withMemberShell } from './member-shell.js';
import REMOVE_FILES from './remove-files.sh';
import { inRemovalOrder, selectObsolete, type Retention } from './retention.js';

/** Selects the obsolete files, and verifies the checksums of the snapshots that are kept. Changes nothing. */
export function planMember(member: MemberVolumes, keep: number, context: ActionContext): Promise<FilePlan> {
  return withMemberShell(member, context, async (shell) => {
    const read: ReadFile = ({ path, sizeBytes }) => new RemoteFile(shell, path, sizeBytes).read();
    const files = await listDataFiles(shell, MEMBER_FOLDERS);
    const retention = await selectObsolete(files, keep, (snapshot) => isIntact(snapshot, read));
    return addHistory(retention, files, read);
  });
}

/** Removes the obsolete files, unless the oldest snapshot that is kept has changed since the plan was made. */
export async function removeObsolete(
  member: MemberVolumes,
  { kept: [oldest], obsolete }: Retention,
  { engine }: ActionContext,
): Promise<void> {
  if (oldest?.identity === undefined) return;
  const paths = inRemovalOrder(obsolete).map(({ path }) => path);
  const command = ['/bin/bash', '-c', REMOVE_FILES, 'remove-files', oldest.path, oldest.identity, ...paths];
  const { exitCode, stderr } = await member.open('write', (container) => engine.exec(container, { command }));
  if (exitCode === 0) return;
  const [cause = ''] = stderr.toString().trim().split('\n');
  throw new ZkdError('failure', cause || `the removal has exited with ${exitCode}`);
}
