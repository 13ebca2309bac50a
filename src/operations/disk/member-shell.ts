/** Opens a shell on the files of a member of an ensemble that zkd manages. */
import type { ActionContext } from '../../action-context.js';
import { LOG_FOLDER, SNAPSHOT_FOLDER, type MemberVolumes } from '../../cluster/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { ContainerAccess, requireAvailable, type Shell } from '../../servers/access/index.js';
import type { DataFolders } from './list-files.js';

export const MEMBER_FOLDERS: DataFolders = { data: SNAPSHOT_FOLDER, datalog: LOG_FOLDER };

export function withMemberShell<T>(
  member: MemberVolumes,
  { engine, signal }: Pick<ActionContext, 'engine' | 'signal'>,
  work: (shell: Shell) => Promise<T>,
): Promise<T> {
  return member.open('read', (container) =>
    withCleanUp(async (defer) => {
      const shell = await new ContainerAccess(engine, container).openShell({ signal, defer });
      return work(requireAvailable(shell));
    }),
  );
}

/** Returns an error that concerns only one member, so that a command can continue with the others. Throws the rest. */
export function catchMemberError(error: unknown, signal: AbortSignal): ZkdError {
  signal.throwIfAborted();
  if (!(error instanceof ZkdError) || hasCode(error, 'engine-unavailable')) throw error;
  return error;
}
