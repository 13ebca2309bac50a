/**
 * Finds processes of a command that run as another user: `sudo`, `su`, or a program with the set-user-ID bit. zkd has
 * no permission to signal them or to read their environment, so the process tree can identify them only by their parent
 * and their process group.
 */
import { isRunning } from './process-exit.js';
import { signalCommand } from './process-group.js';
import type { ProcessIdentity, ProcessInfo } from './process-info.js';

export interface OtherUserProcess extends ProcessIdentity {
  readonly name: string;
  /** The user as it appears in messages: `root`, or `user 1000`. */
  readonly user: string;
}

/** The delay before the first poll. Programs like `sudo` change their user shortly after they start. */
const FIRST_POLL_MS = 100;
/**
 * The longest delay between polls. There is no time limit, because a script may start a program like `sudo` much later.
 */
const MAX_POLL_INTERVAL_MS = 30_000;

/** Selects the members of a process tree that this process may not signal. */
export function selectOtherUserProcesses(members: readonly ProcessInfo[]): OtherUserProcess[] {
  return members.filter(runsAsOtherUser).map((member) => ({
    pid: member.pid,
    name: member.name,
    user: describeUser(member.readUid()),
    startedAt: member.startedAt,
  }));
}

/** Whether the process still runs and this process may not signal it. */
export function runsAsOtherUser({ pid, startedAt }: ProcessIdentity): boolean {
  return !signalCommand({ pid, hasOwnGroup: false }, 0) && isRunning({ pid, startedAt });
}

function describeUser(uid: number | undefined): string {
  if (uid === undefined) return 'another user';
  return uid === 0 ? 'root' : `user ${uid}`;
}

/** Describes the processes for a message, such as `process 12 ("sudo" as root) and 2 more`. */
export function describeOtherUserProcesses(processes: readonly OtherUserProcess[]): string {
  const [first, ...others] = processes;
  if (!first) return 'no process';
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `process ${first.pid} ("${first.name}" as ${first.user})${more}`;
}

/**
 * Polls `list` at growing intervals until it returns processes, and reports them once. Returns a function that stops
 * the polling.
 */
export function watchForOtherUserProcesses(
  list: () => readonly OtherUserProcess[],
  onFound: (found: readonly OtherUserProcess[]) => void,
): () => void {
  let timer: NodeJS.Timeout;
  const schedulePoll = (waitMs: number): void => {
    timer = setTimeout(() => {
      const found = list();
      if (found.length > 0) onFound(found);
      else schedulePoll(Math.min(2 * waitMs, MAX_POLL_INTERVAL_MS));
    }, waitMs);
  };
  schedulePoll(FIRST_POLL_MS);
  return () => clearTimeout(timer);
}
