/** Runs work under a granted lock, and warns of what may outlive the lock. */
import { describeOtherUserProcesses } from '../../runtime/process/other-user-processes.js';
import { detectRemoteWork } from '../../runtime/process/remote-work.js';
import { declareSelf } from '../../sessions/index.js';
import { endMinimumHold } from '../inspect/minimum-hold-node.js';
import type { GuardedWork } from './guarded-work.js';
import { lockReportFields, type HolderContext, type LockGrant } from './holder.js';
import { startMinimumHold } from './minimum-hold.js';
import { runWhileHolding, type RunOutcome } from './run-holding.js';

interface GrantedWork {
  readonly work: GuardedWork;
  /** The command that the work runs, if it runs one. */
  readonly command?: readonly string[] | undefined;
  /** Name of the work in messages. */
  readonly what: string;
  /** How long the lock stays held from the start of the work, even if the work ends sooner. */
  readonly atLeastMs?: number | undefined;
  readonly isRevocable?: boolean;
  readonly suspendSignal?: NodeJS.Signals | undefined;
  /** The warning if processes started by the work are still running. */
  readonly onLeft?: string;
  /** Whether more work follows under this lock. Otherwise the lock is released after the work. */
  readonly goesOn?: boolean;
}

const LEFT = 'The command has exited, but processes that it started are still running without the lock';

export async function runWithLock(
  holder: HolderContext,
  grant: LockGrant,
  {
    work,
    command = [],
    what,
    atLeastMs,
    suspendSignal,
    isRevocable = false,
    onLeft = LEFT,
    goesOn = false,
  }: GrantedWork,
): Promise<RunOutcome> {
  const { session } = grant;
  const { path } = grant.acquired;
  let heldUntil = Infinity;
  const elsewhere = detectRemoteWork(command);
  if (elsewhere)
    holder.warn(
      `If "${path}" is lost, zkd may not be able to stop what ${what} starts ${elsewhere.where}: ${elsewhere.instead}`,
    );
  const watchdog = await holder.startWatchdog();
  holder.handOverSignals();
  const end = await runWhileHolding({
    ...grant,
    work,
    prepare: async (signal) => {
      if (atLeastMs === undefined) return;
      await startMinimumHold(session, path, declareSelf(holder.env, undefined, atLeastMs), signal);
      heldUntil = performance.now() + atLeastMs;
    },
    watchdog,
    isRevocable,
    onStart: () => (holder.report.isStarted = true),
    onSuspend: (started) => {
      holder.warn(`ZooKeeper is not confirming the session: "${path}" will be lost if this continues`);
      if (suspendSignal !== undefined) started.signal(suspendSignal);
    },
    onForeign: (processes) =>
      holder.warn(
        `zkd has no permission to signal ${describeOtherUserProcesses(processes)}, and cannot stop it if "${path}" is lost: start zkd as ${processes[0]?.user}`,
      ),
    onUnheard: (signal) => holder.warn(`${signal} cannot be forwarded: ${what} runs as another user`),
  });
  // From now on the holder handles signals again. A signal does not prevent it from closing the session.
  holder.interruption();
  holder.report.failureFields = { ...lockReportFields(grant.acquired), heldMs: end.heldMs, token: end.token };
  if (end.startError !== null) holder.reportError(`Cannot run ${what}: ${end.startError}`);
  if (session.state === 'disconnected')
    holder.warn(`The connection was lost: "${path}" will be released when the session expires`);
  // If the work never started, other contenders need not wait for the minimum hold. If removing it fails, the next
  // lock holder does it.
  else if (atLeastMs !== undefined && end.loss === null && (end.startError !== null || performance.now() > heldUntil))
    await endMinimumHold(session, path).catch(() => undefined);
  // Release the lock before the slow search through all processes, so that the next contender need not wait for it.
  // After a lost lock, the session is closed only when the remaining processes have been ended.
  if (!goesOn && end.loss === null) await holder.sessions.close();
  if (end.leavesProcesses()) holder.warn(onLeft);
  else if (end.loss === null && work.tree.listError !== null)
    holder.warn(`zkd cannot check whether ${what} has left processes running: ${work.tree.listError}`);
  return end;
}
