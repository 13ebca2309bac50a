/**
 * Finds processes of a command that run as another user: `sudo`, `su`, or a program with the set-user-ID bit. This
 * process has no permission to end or signal them, nor to read their environment. So the process tree knows them
 * only by their parent and their process group.
 */
import { isRunning } from './process-exit.js';
import { signalCommand } from './process-group.js';
import type { ProcessIdentity, ProcessInfo } from './process-info.js';

export interface OtherUserProcess extends ProcessIdentity {
  readonly name: string;
  /** `root`, or `user 1000`. */
  readonly user: string;
}

/** Such programs change their user shortly after their start, and a script may start one much later. */
const FIRST_POLL_MS = 100;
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

/** `process 12 ("sudo" as root)`. */
export function describeOtherUserProcesses(processes: readonly OtherUserProcess[]): string {
  const [first, ...others] = processes;
  if (!first) return 'no process';
  return `process ${first.pid} ("${first.name}" as ${first.user})${others.length === 0 ? '' : ` and ${others.length} more`}`;
}

/**
 * Looks soon after the start and then less and less often, until it finds such processes and reports them once. Returns
 * a function that stops the search.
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
