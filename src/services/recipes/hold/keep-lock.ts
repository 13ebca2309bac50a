/**
 * Keeps a lock: periodically sends a proof that the session is alive (see `hold-rules.ts`), and detects a lost lock.
 *
 * As long as this process runs, `HeldLock.lost` resolves before another contender can get the lock. If this process is
 * paused, a watchdog process stops the work instead. The lock holder must start nothing new after `onSuspend` is
 * called, and must stop at once when `lost` resolves.
 */
import { hasReason, ZkdError } from '../../../errors.js';
import type { LossReason } from '../../../reasons.js';
import { evaluateDeadline } from '../../../runtime/watchdog/deadline.js';
import { elapsedMs, currentTimestamp, type Timestamp } from '../../../runtime/timestamp.js';
import {
  sendProof,
  type NodeData,
  type ServerTicks,
  type Watch,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { REVOKE_REQUEST } from '../inspect/contender.js';
import { applyNewTiming, type SessionValidity, type HoldRules, type SessionTiming } from './hold-rules.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';

export interface HeldLockEvents {
  /** Called once each time the proofs of the session fall behind schedule. */
  readonly onSuspend?: () => void;
  /**
   * Called after each successful proof, with the time when the proof was sent. It is also called whenever a new
   * connection changes how long a proof is valid.
   */
  readonly onProof?: (proof: Timestamp, rules: HoldRules) => void;
  /** Reads the servers' tick time. It is called after each new connection, because the tick may have changed. */
  readonly readTicks?: () => Promise<ServerTicks>;
}

export interface HeldLock extends SessionValidity {
  /** The creation zxid of the contender's node. It increases from holder to holder during an ensemble's lifetime. */
  readonly czxid: string;
  readonly lost: Promise<LossReason>;
  /** Resolves when another client asks the holder to release the lock. */
  readonly revoked: Promise<void>;
  /** Whether the lock is still held. Once this is false, the lock stays lost, even if a proof succeeds later. */
  isHeld(): boolean;
  /** Stops sending proofs. */
  stop(): void;
}

const MAX_FIRST_PROOF_ATTEMPTS = 10;

/**
 * Starts to keep a granted lock. Resolves when the first proof has succeeded and the contender's node has been read.
 * Rejects with `lost` if the node has been deleted.
 */
export async function keepLock(
  session: ZooKeeperSession,
  node: string,
  rules: HoldRules,
  events: HeldLockEvents = {},
): Promise<HeldLock> {
  for (let attempt = 1; ; attempt += 1) {
    // Both requests are sent in this order on one connection, so the node is read after the proof.
    const [proof, watched] = await Promise.all([sendProof(session, node), session.watchNode(node)]).catch(
      (error: unknown) => {
        throw hasReason(error, 'no-node') ? nodeRemovedError(node) : error;
      },
    );
    if (watched.node === null) throw nodeRemovedError(node);
    const keeper = new LockKeeper(session, node, events, { proof, rules, czxid: watched.node.stat.czxid });
    keeper.start(watched);
    // If the connection was lost meanwhile, the proof may already be too old. No work has started yet, so it is safe to
    // send another proof. If every attempt is too slow, the lock is reported as lost.
    if (attempt === MAX_FIRST_PROOF_ATTEMPTS) return keeper;
    if (keeper.isHeld() || elapsedMs(proof, currentTimestamp()) < rules.proofIntervalMs) return keeper;
  }
}

/** Returns the error for a contender whose node was deleted while its session is alive. */
export function nodeRemovedError(node: string): ZkdError {
  return new ZkdError('lost', `Another client removed "${node}" from the queue`, {
    details: { reason: 'removed', node },
  });
}

interface WatchedNode {
  readonly node: NodeData | null;
  readonly watch: Watch;
}

class LockKeeper implements HeldLock {
  proof: Timestamp;
  rules: HoldRules;
  readonly czxid: string;
  readonly #lost = Promise.withResolvers<LossReason>();
  readonly lost = this.#lost.promise;
  readonly #revoked: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly revoked = this.#revoked.promise;
  #isStopped = false;
  #isSuspended = false;
  /** When the last proof was requested. */
  #proofSentAt: Timestamp;
  /** When the response to a proof last arrived. */
  #confirmedAt = currentTimestamp();
  /** When this process last resumed after it had been paused, for example by SIGSTOP. */
  #resumedAt: Timestamp | undefined;
  #timers: NodeJS.Timeout[] = [];
  #retryTimer: NodeJS.Timeout | undefined;

  constructor(
    readonly session: ZooKeeperSession,
    readonly node: string,
    readonly events: HeldLockEvents,
    { proof, rules, czxid }: Pick<HeldLock, 'proof' | 'rules' | 'czxid'>,
  ) {
    this.proof = proof;
    this.#proofSentAt = proof;
    this.rules = rules;
    this.czxid = czxid;
  }

  start(watched: WatchedNode): void {
    this.#checkReconnect();
    this.#setTimers();
    void this.#watch(watched);
  }

  isHeld(): boolean {
    this.#checkReconnect();
    if (!this.#isStopped && evaluateDeadline(this.rules, this.proof, currentTimestamp()) !== 'run')
      this.#reportLoss('unproven');
    return !this.#isStopped;
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) clearInterval(timer);
    clearTimeout(this.#retryTimer);
  }

  #setTimers(): void {
    const { proofIntervalMs } = this.rules;
    for (const timer of this.#timers) clearInterval(timer);
    this.#timers = [
      setInterval(() => void this.#renewProof(), proofIntervalMs),
      setInterval(() => this.#checkProofAge(), Math.min(100, proofIntervalMs)),
    ];
  }

  /** Updates the rules after a reconnect, because the servers may have granted a shorter session timeout. */
  #checkReconnect(): void {
    if (this.#isStopped) return;
    const { timeoutMs, connectedAt } = this.session;
    if (connectedAt === this.rules.connectedAt) return;
    this.#applyTiming({ sessionMs: timeoutMs, connectedAt });
    void this.#readTicks();
  }

  async #readTicks(): Promise<void> {
    const ticks = await this.events.readTicks?.();
    if (ticks === undefined || ticks.tickMs === null || this.#isStopped) return;
    const { tickMs, hasObservers } = this.rules;
    if (ticks.tickMs !== tickMs || ticks.hasObservers !== hasObservers) this.#applyTiming(ticks);
  }

  #applyTiming(timing: Partial<SessionTiming>): void {
    const { rules, proof } = applyNewTiming(this, timing);
    this.rules = rules;
    this.proof = proof;
    this.events.onProof?.(this.proof, this.rules);
    // Reconnecting has told the leader that the session is active, so it counts as the last heartbeat.
    const { connectedAt } = this.rules;
    if (connectedAt.monotonicMs > this.#proofSentAt.monotonicMs) this.#proofSentAt = connectedAt;
    this.#setTimers();
    void this.#renewProof();
  }

  async #renewProof(): Promise<void> {
    const now = currentTimestamp();
    if (elapsedMs(this.#proofSentAt, now) > this.rules.renewMs) this.#resumedAt = now;
    this.#proofSentAt = now;
    try {
      const proof = await sendProof(this.session, this.node);
      this.#confirmedAt = currentTimestamp();
      this.#checkReconnect();
      if (this.#isStopped || proof.monotonicMs <= this.proof.monotonicMs) return;
      // While this process was paused, the leader received no heartbeats. If the connected follower is partitioned now,
      // the leader may never learn of the first heartbeats after the pause, so this proof does not count yet.
      if (this.#resumedAt && elapsedMs(this.#resumedAt, proof) < this.rules.renewMs) return;
      this.proof = proof;
      this.#isSuspended = false;
      this.events.onProof?.(this.proof, this.rules);
    } catch (error) {
      if (this.session.state === 'expired') this.#reportLoss('expired');
      else if (hasReason(error, 'no-node')) this.#reportLoss('removed');
      else logIgnoredError('The lock stays valid until its deadline, and the next proof may succeed', error);
    }
  }

  #checkProofAge(): void {
    if (!this.isHeld()) return;
    if (this.#isServerSilent()) this.session.leaveServer();
    if (this.#isSuspended) return;
    const proofAgeMs = elapsedMs(this.proof, currentTimestamp());
    if (proofAgeMs < this.rules.suspendAfterMs) return;
    this.#isSuspended = true;
    this.events.onSuspend?.();
  }

  /**
   * Returns whether the connected server has stopped confirming proofs. A server that confirms them late is only slow.
   * The session itself would wait for two thirds of its timeout, which is about when the grace period starts.
   */
  #isServerSilent(): boolean {
    const now = currentTimestamp();
    const { connectedAt, leaveAfterMs } = this.rules;
    return [this.#confirmedAt, connectedAt].every((time) => elapsedMs(time, now) >= leaveAfterMs);
  }

  /** Watches the contender's own node, because other clients may delete it or write a revoke request to it. */
  async #watch(first: WatchedNode): Promise<void> {
    let watched: WatchedNode | undefined = first;
    while (!this.#isStopped) {
      try {
        const { node: found, watch } = watched ?? (await this.session.watchNode(this.node));
        watched = undefined;
        if (found === null) {
          this.#reportLoss('removed');
          return;
        }
        if (found.data.toString() === REVOKE_REQUEST) this.#revoked.resolve();
        while ((await watch.next()) !== 'fired') this.#checkReconnect();
      } catch (error) {
        const { state } = this.session;
        if (state === 'expired') this.#reportLoss('expired');
        if (state === 'expired' || state === 'closed') return;
        logIgnoredError("The watch on the lock's znode is set again after a pause", error);
        await new Promise((resolve) => {
          this.#retryTimer = setTimeout(resolve, this.rules.proofIntervalMs);
        });
      }
    }
  }

  #reportLoss(reason: LossReason): void {
    if (this.#isStopped) return;
    this.stop();
    this.#lost.resolve(reason);
  }
}
