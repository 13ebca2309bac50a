/**
 * Recognizes commands whose work does not run in their own child processes, so that killing the command does not stop
 * the work. Pure.
 */
import { basename } from 'node:path';

export interface RemoteWork {
  /** Where the work runs. */
  readonly where: string;
  /** What to do instead. */
  readonly instead: string;
}

const CONTAINER_CLIENTS = ['docker', 'podman', 'nerdctl', 'kubectl'];
/**
 * Matches a group of ssh(1) options that includes `t` or `N`. With a terminal (`-t`) the remote command notices that
 * ssh has exited, and with `-N` there is no remote command.
 */
const SAFE_SSH_OPTION = /^-[46AaCfGgKkMnqsTVvXxYy]*[tN]/;

/** Returns where a command's work runs, or undefined if its name suggests that it does the work itself. */
export function detectRemoteWork([file = '', ...args]: readonly string[]): RemoteWork | undefined {
  const program = basename(file);
  if (program === 'ssh' && !args.some((arg) => SAFE_SSH_OPTION.test(arg)))
    return { where: 'on the other machine', instead: 'run zkd there, or use "ssh -tt"' };
  const verb = args.find((arg) => arg === 'run' || arg === 'exec');
  if (!CONTAINER_CLIENTS.includes(program) || verb === undefined) return undefined;
  const isJob = verb === 'run' && program !== 'kubectl';
  const alternative = isJob
    ? 'use "zkd containers run --rm --lock PATH IMAGE" or "zkd leader run --container"'
    : 'see "zkd help leader run" for --container';
  return { where: 'in the container', instead: `run zkd there, or ${alternative}` };
}
