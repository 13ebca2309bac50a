/** Runs work under a granted lock, and warns about processes that may outlive the lock. */
import { describeOtherUserProcesses } from '../../../runtime/process/other-user-processes.js';
import { detectRemoteWork } from '../../../runtime/process/remote-work.js';
import { declareSelf } from '../../../servers/sessions/index.js';
import { endMinimumHold } from '../inspect/minimum-hold-node.js';
import type { GuardedWork } from './guarded-work.js';
import { lockReportFields, type HolderContext, type LockGrant } from './holder-context.js';
import { startMinimumHold } from './minimum-hold.js';
import { runWhileHolding, type RunOutcome, type GuardedRunRequest } from './run-holding.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

interface RunWithLockOptions {
  readonly work: GuardedWork;
  /** The command that the work runs, if it runs one. */
  readonly command?: readonly string[];
  /** Name of the work in messages. */
  readonly workName: string;
  /** How long the lock stays held from the start of the work, even if the work ends sooner. */
  readonly atLeastMs?: number;
  readonly isRevocable?: boolean;
  readonly suspendSignal?: NodeJS.Signals;
  /** The warning to print if the work has ended, but processes that it started are still running. Null prints none. */
  readonly leftoverWarning?: string | null;
  /** Whether more work follows under this lock. Otherwise the lock is released after the work. */
  readonly keepsLock?: boolean;
}

const LEFTOVER_WARNING = 'The command has exited, but processes that it started are still running without the lock';

/** Runs the work until it ends or the lock is lost. Afterwards it releases the lock, unless more work follows. */
export async function runWithLock(
  holder: HolderContext,
  grant: LockGrant,
  options: RunWithLockOptions,
): Promise<RunOutcome> {
  const { work, workName, atLeastMs, isRevocable = false, keepsLock = false } = options;
  const { session } = grant;
  const { path } = grant.acquired;
  let heldUntil = Infinity;
  warnAboutRemoteWork(holder, path, options);
  const watchdog = await holder.startWatchdog();
  holder.handOverSignals();
  const outcome = await runWhileHolding({
    ...grant,
    ...createWarningCallbacks(holder, path, options),
    work,
    watchdog,
    isRevocable,
    async prepare(signal) {
      if (atLeastMs === undefined) return;
      await startMinimumHold(session, path, declareSelf(holder.env, { atLeastMs }), signal);
      heldUntil = performance.now() + atLeastMs;
    },
    onStart() {
      holder.report.isStarted = true;
    },
  });
  // Handle signals in zkd again instead of forwarding them, so that a signal does not prevent closing the session.
  holder.interruption();
  holder.report.failureFields = { ...lockReportFields(grant.acquired), heldMs: outcome.heldMs, token: outcome.token };
  if (outcome.startError !== null) holder.reportError(`Cannot run ${workName}: ${outcome.startError}`);
  // If the work never started, other contenders need not wait for the minimum hold.
  const isMinimumHoldOver = atLeastMs !== undefined && (outcome.startError !== null || performance.now() > heldUntil);
  if (isMinimumHoldOver && outcome.loss === null && session.state !== 'disconnected')
    await endMinimumHold(session, path).catch(ignoreError('The next lock holder removes the minimum hold'));
  // Release the lock before the slow search through all processes, so that the next contender need not wait for it.
  // After a lost lock, the session is closed only when the remaining processes have been stopped.
  if (!keepsLock && outcome.loss === null) await holder.sessions.close();
  warnAboutLeftoverProcesses(holder, outcome, options);
  return outcome;
}

/** Warns if the command starts work outside its own process tree, as `ssh` and `docker run` do. */
function warnAboutRemoteWork(
  holder: HolderContext,
  path: string,
  { command = [], workName }: RunWithLockOptions,
): void {
  const remote = detectRemoteWork(command);
  if (!remote) return;
  holder.warn(
    `If "${path}" is lost, zkd may not be able to stop what ${workName} starts ${remote.where}: ${remote.instead}`,
  );
}

/** Returns the callbacks that warn about problems while the work is running. */
function createWarningCallbacks(
  holder: HolderContext,
  path: string,
  { workName, suspendSignal }: RunWithLockOptions,
): Pick<GuardedRunRequest, 'onSuspend' | 'onOtherUserProcesses' | 'onSignalDenied' | 'onHangUp' | 'onKill'> {
  return {
    onSuspend: (started) => {
      holder.warn(`ZooKeeper is not confirming the session: "${path}" will be lost if this continues`);
      if (suspendSignal !== undefined) started.signal(suspendSignal);
    },
    onOtherUserProcesses: (processes) =>
      holder.warn(
        `zkd has no permission to signal ${describeOtherUserProcesses(processes)}, and cannot stop it if "${path}" is lost: start zkd as ${processes[0]?.user}`,
      ),
    onSignalDenied: (signal) => holder.warn(`${signal} cannot be forwarded: ${workName} runs as another user`),
    onKill: () => holder.warn(`Sent SIGKILL to what was left of ${workName}, because signals did not end it`),
    // Node resets ignored signals at its start, so zkd cannot tell whether it runs under nohup.
    onHangUp: () =>
      holder.warn(
        `Received SIGHUP, which ${workName} also gets: to outlive a terminal, start zkd with setsid, not nohup`,
      ),
  };
}

function warnAboutLeftoverProcesses(
  holder: HolderContext,
  outcome: RunOutcome,
  { work, workName, leftoverWarning = LEFTOVER_WARNING }: RunWithLockOptions,
): void {
  if (leftoverWarning === null) return;
  if (outcome.leavesProcesses()) holder.warn(leftoverWarning);
  else if (outcome.loss === null && work.tree.listError !== null)
    holder.warn(`zkd cannot check whether ${workName} has left processes running: ${work.tree.listError}`);
}
