/** Runs work under a granted lock, and warns about processes that may outlive the lock. */
import { describeOtherUserProcesses } from '../../runtime/process/other-user-processes.js';
import { detectRemoteWork } from '../../runtime/process/remote-work.js';
import { declareSelf } from '../../sessions/index.js';
import { endMinimumHold } from '../inspect/minimum-hold-node.js';
import type { GuardedWork } from './guarded-work.js';
import { lockReportFields, type HolderContext, type LockGrant } from './holder.js';
import { startMinimumHold } from './minimum-hold.js';
import { runWhileHolding, type RunOutcome, type RunWhileHolding } from './run-holding.js';
import { ignoreError } from '../../runtime/ignore-error.js';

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
  /** The warning to print if processes that the work started are still running after its end. */
  readonly onLeft?: string;
  /** Whether more work follows under this lock. Otherwise the lock is released after the work. */
  readonly goesOn?: boolean;
}

const LEFT = 'The command has exited, but processes that it started are still running without the lock';

/** Runs the work until it ends or the lock is lost. Afterwards it releases the lock, unless more work follows. */
export async function runWithLock(holder: HolderContext, grant: LockGrant, options: GrantedWork): Promise<RunOutcome> {
  const { work, what, atLeastMs, isRevocable = false, goesOn = false } = options;
  const { session } = grant;
  const { path } = grant.acquired;
  let heldUntil = Infinity;
  warnAboutRemoteWork(holder, path, options);
  const watchdog = await holder.startWatchdog();
  holder.handOverSignals();
  const end = await runWhileHolding({
    ...grant,
    ...createWarningCallbacks(holder, path, options),
    work,
    watchdog,
    isRevocable,
    async prepare(signal) {
      if (atLeastMs === undefined) return;
      await startMinimumHold(session, path, declareSelf(holder.env, undefined, atLeastMs), signal);
      heldUntil = performance.now() + atLeastMs;
    },
    onStart() {
      holder.report.isStarted = true;
    },
  });
  // From now on the holder handles signals again. A signal does not prevent it from closing the session.
  holder.interruption();
  holder.report.failureFields = { ...lockReportFields(grant.acquired), heldMs: end.heldMs, token: end.token };
  if (end.startError !== null) holder.reportError(`Cannot run ${what}: ${end.startError}`);
  // If the work never started, other contenders need not wait for the minimum hold.
  const isMinimumHoldOver = atLeastMs !== undefined && (end.startError !== null || performance.now() > heldUntil);
  if (session.state === 'disconnected')
    holder.warn(`The connection was lost: "${path}" will be released when the session expires`);
  else if (isMinimumHoldOver && end.loss === null)
    await endMinimumHold(session, path).catch(ignoreError('The next lock holder removes the minimum hold'));
  // Release the lock before the slow search through all processes, so that the next contender need not wait for it.
  // After a lost lock, the session is closed only when the remaining processes have been stopped.
  if (!goesOn && end.loss === null) await holder.sessions.close();
  warnAboutLeftoverProcesses(holder, end, options);
  return end;
}

/** Warns if the command starts work outside its own process tree, as `ssh` and `docker run` do. */
function warnAboutRemoteWork(holder: HolderContext, path: string, { command = [], what }: GrantedWork): void {
  const remote = detectRemoteWork(command);
  if (!remote) return;
  holder.warn(
    `If "${path}" is lost, zkd may not be able to stop what ${what} starts ${remote.where}: ${remote.instead}`,
  );
}

/** Returns the callbacks that warn about problems while the work is running. */
function createWarningCallbacks(
  holder: HolderContext,
  path: string,
  { what, suspendSignal }: GrantedWork,
): Pick<RunWhileHolding, 'onSuspend' | 'onForeign' | 'onUnheard'> {
  return {
    onSuspend: (started) => {
      holder.warn(`ZooKeeper is not confirming the session: "${path}" will be lost if this continues`);
      if (suspendSignal !== undefined) started.signal(suspendSignal);
    },
    onForeign: (processes) =>
      holder.warn(
        `zkd has no permission to signal ${describeOtherUserProcesses(processes)}, and cannot stop it if "${path}" is lost: start zkd as ${processes[0]?.user}`,
      ),
    onUnheard: (signal) => holder.warn(`${signal} cannot be forwarded: ${what} runs as another user`),
  };
}

function warnAboutLeftoverProcesses(
  holder: HolderContext,
  end: RunOutcome,
  { work, what, onLeft = LEFT }: GrantedWork,
): void {
  if (end.leavesProcesses()) holder.warn(onLeft);
  else if (end.loss === null && work.tree.listError !== null)
    holder.warn(`zkd cannot check whether ${what} has left processes running: ${work.tree.listError}`);
}
