/**
 * Recognizes commands whose work does not run in their own child processes, so that ending the command does not end the
 * work. Pure.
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
 * Options of ssh(1) without a value, up to `t` or `N`. With a terminal (`-t`) the remote command notices the end of
 * ssh, and with `-N` there is no remote command.
 */
const SAFE_SSH_OPTION = /^-[46AaCfGgKkMnqsTVvXxYy]*[tN]/;

/** Returns undefined if the command does the work itself, as far as its name tells. */
export function detectRemoteWork([file = '', ...args]: readonly string[]): RemoteWork | undefined {
  const program = basename(file);
  if (program === 'ssh' && !args.some((arg) => SAFE_SSH_OPTION.test(arg)))
    return { where: 'on the other machine', instead: 'run zkd there, or use "ssh -tt"' };
  if (CONTAINER_CLIENTS.includes(program) && args.some((arg) => arg === 'run' || arg === 'exec'))
    return { where: 'in the container', instead: 'run zkd there, or see "zkd help leader run" for --container' };
  return undefined;
}
