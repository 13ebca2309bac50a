/** Follows the transactions through several logs, and finds the places where transactions are missing. Pure. */
import { epochOf, formatHex, isTransaction } from '../../../zookeeper/index.js';
import type { CommittedRange } from './committed-range.js';
import {
  checkContinuity,
  CONFIDENCE,
  isRestoreStart,
  rateEpochChange,
  type Confidence,
  type LogEnd,
  type LogReader,
  type Transaction,
} from '../../../zookeeper/files/index.js';

export interface LogFault {
  /**
   * - `torn`: a log ends within a record, as it does after a crash. No acknowledged write is known to be missing.
   * - `restore`: the data continues from an earlier state. It is complete, but the period in between is unknown.
   * - `loss`: changes are missing or damaged.
   */
  readonly kind: 'torn' | 'restore' | 'loss';
  readonly message: string;
}

const MISSING_CHANGES = {
  gap: 'are missing',
  unknown: 'may be missing, which happens when a server receives a snapshot',
} as const;

export class LogChain {
  /** The fault at the end of the previous log. It is dropped if the next log continues with the very next zxid. */
  #suspectedFault: LogFault | undefined;
  #previous: Transaction | undefined;

  constructor(
    /** The last zxid so far, or undefined if the logs may start anywhere. */
    public zxid: bigint | undefined,
    /** Zxids that the server is known to have reached. They show what is missing at the end of an epoch. */
    private readonly known: readonly bigint[],
    /** The committed zxids. Only set for the logs of an ensemble. */
    private readonly committed?: CommittedRange,
  ) {}

  isNew({ zxid }: Transaction): boolean {
    return this.zxid === undefined || zxid > this.zxid;
  }

  /**
   * Adds a new transaction, and returns the fault that precedes it, if any. `snapshots` are the zxids of the snapshots
   * of the server that logged the transaction. If `snapshots` is omitted, any epoch may follow any other.
   */
  add(transaction: Transaction, snapshots?: readonly bigint[]): LogFault | undefined {
    const { zxid: last } = this;
    const isNext = last !== undefined && transaction.zxid === last + 1n;
    const fault = isNext ? undefined : this.#findFaultBefore(transaction, snapshots);
    this.zxid = transaction.zxid;
    this.#previous = transaction;
    this.#suspectedFault = undefined;
    return fault;
  }

  #findFaultBefore(next: Transaction, snapshots: readonly bigint[] | undefined): LogFault | undefined {
    const { zxid: last } = this;
    if (last === undefined) return this.#suspectedFault ?? findRestoreFault(last, next);
    const suspected = this.#suspectedFault;
    const isLogIntact = suspected?.kind !== 'loss';
    const predecessor = this.committed?.predecessorOf(next.zxid);
    const confidence = snapshots && this.#rateTransition(last, next, snapshots);
    const continuity = checkContinuity(last, next.zxid, { predecessor, reached: this.known, isLogIntact, confidence });
    // If it is known where the epoch has ended, a fault after that point does not matter.
    if (continuity === 'continuous')
      return findRestoreFault(last, next) ?? (predecessor === undefined ? suspected : undefined);
    if (!isLogIntact) return suspected;
    const changes = `the changes between ${formatHex(last)} and ${formatHex(next.zxid)} (in ${next.file})`;
    const gap = `${changes} ${MISSING_CHANGES[continuity]}`;
    const endsEpoch = this.#previous !== undefined && epochOf(last) !== epochOf(next.zxid);
    const message = endsEpoch ? `${gap}, and the last ones before the gap may never have been committed` : gap;
    return { kind: 'loss', message: suspected ? `${suspected.message}, and ${message}` : message };
  }

  #rateTransition(last: bigint, next: Transaction, snapshots: readonly bigint[]): Confidence {
    // No member's logs contain both `last` and `next`. So `next` is known to follow `last` only if the member that
    // logged `next` started from a snapshot at `last`.
    const isUnconnected = this.committed !== undefined && !snapshots.includes(last);
    return isUnconnected ? CONFIDENCE.none : rateEpochChange(this.#previous ?? { zxid: last }, next, snapshots);
  }

  endLog({ file, usedBytes }: LogReader, end: LogEnd): void {
    if (this.#suspectedFault?.kind === 'loss') return;
    if (end.kind === 'damaged')
      this.#suspectedFault = { kind: 'loss', message: `${file} is damaged at byte ${usedBytes}: ${end.reason}` };
    if (end.kind === 'torn')
      this.#suspectedFault = { kind: 'torn', message: `${file} ends in the middle of a record, at byte ${usedBytes}` };
  }

  /** Returns the fault that follows the last transaction, if any. */
  finish(snapshots: readonly bigint[] = []): LogFault | undefined {
    const { zxid } = this;
    if (zxid === undefined || this.#suspectedFault?.kind === 'loss') return this.#suspectedFault;
    const ending = `the logs end at ${formatHex(zxid)}`;
    const [reached] = this.#knownAfter(zxid);
    if (reached !== undefined)
      return { kind: 'loss', message: `${ending}, but the server had reached ${formatHex(reached)}` };
    const received = snapshots.find((snapshot) => snapshot > zxid);
    if (received === undefined) return this.#suspectedFault;
    return { kind: 'loss', message: `${ending}, and the server received the snapshot ${formatHex(received)} later` };
  }

  #knownAfter(zxid: bigint): bigint[] {
    return this.known.filter((other) => other > zxid && isTransaction(other));
  }
}

/** Reports a restore that starts with `next`. There is no `last` if the restore needed a snapshot, but no log. */
function findRestoreFault(last: bigint | undefined, next: Transaction): LogFault | undefined {
  if (!isRestoreStart(next)) return undefined;
  const when = `${formatHex(next.zxid)} (${new Date(next.timeMs).toISOString()})`;
  const state = last === undefined ? 'the restored state' : formatHex(last);
  const message = `the data was restored or rescued at ${when}, which discarded any changes after ${state}`;
  return { kind: 'restore', message };
}
