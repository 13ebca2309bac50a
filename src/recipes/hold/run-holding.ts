/** Runs work while a lock is held, and stops it before the lock can pass to another contender. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode, hasReason } from '../../errors.js';
import type { LossReason } from '../../reasons.js';
import { watchForOtherUserProcesses, type OtherUserProcess } from '../../runtime/process/other-user-processes.js';
import { elapsedMs, currentTimestamp } from '../../runtime/timestamp.js';
import { isShutdownSignal, forwardSignals, type ShutdownSignal } from '../../runtime/process/forward-signals.js';
import type { ChildExit } from '../../runtime/process/run-child.js';
import type { Watchdog } from '../../runtime/watchdog/watchdog-client.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Acquired } from './acquire.js';
import type { GuardedWork, StartedWork } from './guarded-work.js';
import type { HoldRules } from './hold-rules.js';
import { keepLock, type Holding, type HoldingEvents } from './holding.js';
import { markHandled } from '../../runtime/ignore-error.js';

export interface RunWhileHolding extends Pick<HoldingEvents, 'readTicks'> {
  readonly session: ZooKeeperSession;
  readonly acquired: Acquired;
  readonly rules: HoldRules;
  readonly watchdog: Watchdog;
  readonly work: GuardedWork;
  /**
   * Called when the lock has been confirmed, right before the work is started. If the lock is lost meanwhile, the
   * signal aborts and nothing is started.
   */
  readonly prepare: (signal: AbortSignal) => Promise<void>;
  /** Whether to stop the work when another client asks the holder to release the lock. */
  readonly isRevocable: boolean;
  readonly onStart: () => void;
  /** Called when the proofs of the session fall behind schedule. */
  readonly onSuspend: (started: StartedWork) => void;
  /** Called once, when processes of the work are found to run as another user, so that zkd cannot stop them. */
  readonly onForeign: (processes: readonly OtherUserProcess[]) => void;
  /** Called with a signal that could not be forwarded, because the work runs as another user. */
  readonly onUnheard: (signal: NodeJS.Signals) => void;
}

type Loss = LossReason | 'unguarded';

interface RanToItsEnd extends ChildExit {
  /** Whether the holder was asked to release the lock. */
  readonly wasRevoked: boolean;
  /**
   * The last terminating signal that was forwarded to the work. SIGHUP counts only if there was no other, because many
   * programs use it to reload their settings.
   */
  readonly passedSignal: ShutdownSignal | null;
  /**
   * The processes that still run after a lost lock, because this process has no permission to stop them. If the command
   * itself is among them, `exitCode` is meaningless.
   */
  readonly left: readonly OtherUserProcess[];
  /** Why other processes of the work may still run after a lost lock, or null if all of them were found. */
  readonly uncertainty: string | null;
  /** Whether processes started by the work are still running. This reads the list of all processes. */
  readonly leavesProcesses: () => boolean;
  readonly heldMs: number;
}

/**
 * The result of running work under a lock. `loss` is why the lock was lost and the work was stopped, or null if the
 * work ended on its own. `token` is the fencing token, or null if the lock was lost before anything was started.
 */
export type RunOutcome = RanToItsEnd &
  ({ readonly loss: null; readonly token: string } | { readonly loss: Loss; readonly token: string | null });

/** Returns the fencing token in decimal. It increases from holder to holder during an ensemble's lifetime. */
export const fencingToken = (czxid: string): string => BigInt(czxid).toString();

/**
 * Runs the work until it ends. Signals that this process receives are forwarded to the work; the third one kills it. If
 * the lock is lost, the work is asked to stop one grace period before the deadline. At the deadline it is killed with
 * all processes that it started. The watchdog does this if this process cannot. Rejects with `interrupted` or
 * `terminated` if signals ask this process to exit but it has no permission to stop the work, which then keeps running.
 */
export async function runWhileHolding(request: RunWhileHolding): Promise<RunOutcome> {
  const passing = new Passing(request.onUnheard);
  try {
    return await startAndStay(request, passing);
  } finally {
    await request.work.cleanUp?.();
    passing.release();
    request.watchdog.send({ kind: 'over' });
  }
}

/** Forwards signals to the work. A signal that arrives before the work starts is delivered right after the start. */
class Passing {
  last: ShutdownSignal | null = null;
  #started: StartedWork | undefined;
  readonly #signals = forwardSignals((signal) => {
    if (signal === 'SIGHUP') this.last ??= signal;
    else if (isShutdownSignal(signal)) this.last = signal;
    const isPassed = this.#started?.signal(signal, { isPassedOn: true }) ?? true;
    if (!isPassed) this.onUnheard(signal);
    return isPassed;
  });

  constructor(readonly onUnheard: RunWhileHolding['onUnheard']) {}

  /** Starts to forward signals. The promise rejects if repeated signals have killed the work, but it still runs. */
  begin(started: StartedWork): Promise<never> {
    this.#started = started;
    // The signal arrived before the work had started.
    if (this.last !== null) started.signal(this.last);
    return this.#signals.exhausted.catch(async (error: unknown) => {
      await started.kill();
      if (isLeft(started)) throw error;
      return new Promise(() => undefined);
    });
  }

  release(): void {
    this.#signals.release();
  }
}

/** Whether the command itself runs as another user, so that this process cannot stop it. */
const isLeft = (started: StartedWork): boolean => started.foreign().some(({ pid }) => pid === started.pid);

async function startAndStay(request: RunWhileHolding, passing: Passing): Promise<RunOutcome> {
  const { session, acquired, watchdog, work } = request;
  const heldFrom = performance.now();
  let suspended = (): void => undefined;
  let stopLooking = (): void => undefined;
  const holding = await keepLock(session, acquired.node, request.rules, {
    onProof: (proof, rules) => watchdog.send({ kind: 'proof', proof, rules }),
    onSuspend: () => suspended(),
    ...(request.readTicks && { readTicks: request.readTicks }),
  }).catch(toLoss);
  if (typeof holding === 'string') return { ...NOT_STARTED, loss: holding, passedSignal: passing.last };
  try {
    const token = fencingToken(holding.czxid);
    const { target, tree } = work;
    watchdog.onFindings((findings) => tree.remember(findings));
    watchdog.send({ kind: 'guard', target, findings: tree.findings, rules: holding.rules, proof: holding.proof });
    await untilLost((signal) => request.prepare(signal).then(() => work.prepare?.(session, acquired)), holding);
    if (!holding.isProven()) return { ...NOT_STARTED, loss: await holding.lost, passedSignal: passing.last };
    const started = await work.start(holderVariables(session, acquired, token));
    const givenUp = passing.begin(started);
    if (started.pid !== undefined) watchdog.send({ kind: 'started', pid: started.pid, sharedGroup: tree.sharedGroup });
    request.onStart();
    suspended = () => request.onSuspend(started);
    stopLooking = watchForOtherUserProcesses(() => started.foreign(), request.onForeign);
    const end = await Promise.race([stay(request, holding, started), givenUp]);
    return { ...end, token, passedSignal: passing.last, heldMs: Math.round(performance.now() - heldFrom) };
  } finally {
    stopLooking();
    holding.stop();
  }
}

/** Converts an error of the first proof into the reason for the loss. Throws errors that are not about the lock. */
function toLoss(error: unknown): LossReason {
  if (hasReason(error, 'removed')) return 'removed';
  if (!hasCode(error, 'zookeeper-unavailable')) throw error;
  return hasReason(error, 'session-expired') ? 'expired' : 'unproven';
}

async function untilLost(prepare: (signal: AbortSignal) => Promise<void>, holding: Holding): Promise<void> {
  const over = new AbortController();
  const preparing = prepare(over.signal).catch((error: unknown) => {
    if (!hasCode(error, 'zookeeper-unavailable')) throw error;
    return holding.lost;
  });
  await Promise.race([preparing, holding.lost]);
  over.abort();
}

/** Returns the environment variables that describe the lock to the work. */
function holderVariables(session: ZooKeeperSession, { path, node }: Acquired, token: string): Record<string, string> {
  return { ZKD_LOCK_PATH: path, ZKD_LOCK_NODE: node, ZKD_SESSION: session.id, ZKD_FENCING_TOKEN: token };
}

const NOT_STARTED = {
  exitCode: 0,
  token: null,
  startError: null,
  wasRevoked: false,
  left: [],
  uncertainty: null,
  leavesProcesses: () => false,
  heldMs: 0,
} as const;

async function stay(
  request: RunWhileHolding,
  holding: Holding,
  started: StartedWork,
): Promise<Omit<RanToItsEnd, 'heldMs' | 'passedSignal'> & { readonly loss: Loss | null }> {
  let wasRevoked = false;
  if (request.isRevocable) {
    void holding.revoked.then(() => {
      wasRevoked = true;
      if (!started.signal('SIGTERM')) request.onUnheard('SIGTERM');
    });
  }
  let loss = await Promise.race([started.end.then(() => null), whyLost(request, holding)]);
  // The watchdog may have killed the work while this process was stopped. Both events then arrive at once, and the loss
  // takes precedence.
  if (loss === null && !holding.isProven())
    loss = await Promise.race([holding.lost, Promise.resolve('unproven' as const)]);
  if (loss === null) {
    const leavesProcesses = (): boolean => started.leavesProcesses();
    return { ...(await started.end), loss, wasRevoked, left: [], uncertainty: null, leavesProcesses };
  }
  await endInTime(loss, request, holding, started);
  const end = isLeft(started) ? { exitCode: 0, startError: null } : await started.end;
  const { tree } = request.work;
  // Another listing may find processes that the failed one has missed.
  if (tree.listError !== null) await started.kill();
  const { uncertainty } = tree;
  const left = started.foreign();
  return { ...end, loss, wasRevoked, left, uncertainty, leavesProcesses: () => false };
}

function whyLost({ watchdog }: RunWhileHolding, holding: Holding): Promise<Loss> {
  return Promise.race([
    holding.lost,
    watchdog.ending.then(() => 'unproven' as const),
    watchdog.gone.then(() => 'unguarded' as const),
  ]);
}

/** Waits until the work exits or the deadline passes, and then kills it. The watchdog may be unable to do that. */
async function endInTime(
  loss: Loss,
  { watchdog }: RunWhileHolding,
  holding: Holding,
  started: StartedWork,
): Promise<void> {
  // Another contender may have the lock already, so there is no grace period.
  if (loss !== 'unproven') watchdog.send({ kind: 'end', graceMs: 0 });
  const leftMs = loss === 'unproven' ? holding.rules.validMs - elapsedMs(holding.proof, currentTimestamp()) : 0;
  const over = new AbortController();
  const deadline = markHandled(sleep(Math.max(0, leftMs), undefined, { signal: over.signal }));
  await Promise.race([started.end, deadline]);
  over.abort();
  // Even if the work has ended, processes that it started may be left.
  await started.kill();
}
