/** Compares the copies of an ensemble's data that several sources have, and finds the best one. Pure. */
import { compare } from '../../runtime/compare.js';
import { counterOf, epochOf } from '../four-letter-words.js';
import { checkContinuity } from './continuity.js';
import { maxZxid, rangesOf, type Inventory, type LoggedRange, type SnapshotEntry, type Stamp } from './inventory.js';
import { Lineage, type KnownHistory } from './lineage.js';
import { areUnrelated, haveUnrelatedData, stampsOf, timelineOf, type Replayed, type Timeline } from './timeline.js';

/** A server or a location that has files. */
export interface Source {
  readonly inventory: Inventory;
  /** Whether a server is serving these files, so that later writes depend on the transactions after any gap. */
  readonly isServed?: boolean;
  /** Whether the data is known to differ from that of the other servers, at an unknown point. */
  readonly isSuspect?: boolean;
}

/** The data that a server can load from one snapshot and the logs after it. */
export interface DataState extends Replayed {
  /** Undefined if there is no snapshot, and the logs start with the ensemble's first transaction. */
  readonly snapshot: SnapshotEntry | undefined;
  readonly zxid: bigint;
  /** The time of the last transaction, or undefined if no log has it. */
  readonly timeMs: number | undefined;
  /** How far the state has all acknowledged transactions. It is less than `zxid` if some were left out. */
  readonly intactUntil: bigint;
  /** Whether the transactions that were left out are missing from this source only. */
  readonly hasOwnGap: boolean;
  /** False if the snapshot has parts of transactions that no log completes. */
  readonly isExact: boolean;
  /** The last change to a znode in each part of the state. */
  readonly changes: readonly bigint[];
}

/** A source with the best state that can be loaded from it, if any. */
export type Copy<S extends Source = Source> = S & { readonly state: DataState | undefined };
export type LoadableCopy<S extends Source = Source> = S & { readonly state: DataState };

export const isLoadable = <S extends Source>(copy: Copy<S>): copy is LoadableCopy<S> => copy.state !== undefined;

/** Returns whether a server would start from a snapshot that is later than the best state, and has less history. */
export const hasLaterSnapshot = ({ inventory, state }: LoadableCopy): boolean =>
  inventory.snapshots.some(({ isIntact, zxid }) => isIntact && zxid > state.zxid);

/** Orders states by their acknowledged history without gaps, starting with the best. */
const byHistory = (a: DataState, b: DataState): number =>
  compare(b.intactUntil, a.intactUntil) ||
  compare(b.zxid, a.zxid) ||
  Number(b.isExact) - Number(a.isExact) ||
  Number(b.snapshot !== undefined) - Number(a.snapshot !== undefined);

export class Stock<S extends Source = Source> {
  /** The sources, in their original order. */
  readonly copies: readonly Copy<S>[];
  readonly #inventories: readonly Inventory[];
  readonly #known: KnownHistory;
  readonly #lineages = new Map<Timeline, Lineage>();

  constructor(sources: readonly S[], known: KnownHistory = { committed: [] }) {
    this.#inventories = sources.map(({ inventory }) => inventory);
    this.#known = known;
    this.copies = sources.map((source) => ({ ...source, state: this.#chooseState(source) }));
  }

  /**
   * Returns the best copy, if it has the changes of all other candidates. Otherwise the histories have diverged, and
   * the result has the best copy of each. Among equal copies, the earlier candidate wins.
   */
  findBest(candidates: readonly Copy<S>[] = this.copies): LoadableCopy<S>[] {
    return this.#findBest(candidates.filter(isLoadable));
  }

  /**
   * Returns the snapshots of one source with the logs of another. Returns undefined unless they reach further together
   * than either source does alone.
   */
  combine(withSnapshots: Copy<S>, withLogs: Copy<S>): LoadableCopy<S> | undefined {
    if (!withSnapshots.state?.snapshot || withSnapshots.state.hasOwnGap || withLogs.isSuspect) return undefined;
    if (areUnrelated(withSnapshots.state.timeline, timelineOf(withLogs.inventory))) return undefined;
    const inventory = { snapshots: withSnapshots.inventory.snapshots, logs: withLogs.inventory.logs };
    const state = this.#chooseState({ inventory });
    const alone = maxZxid([withSnapshots.state.zxid, withLogs.state?.zxid ?? 0n]);
    // Only a log that continues the snapshot within an epoch is known to belong to the same history.
    const next = (state?.snapshot?.zxid ?? 0n) + 1n;
    const isContinued = rangesOf(inventory).some(({ first, last }) => first <= next && next <= last);
    return state && isContinued && state.zxid > alone ? { ...withSnapshots, inventory, state } : undefined;
  }

  /**
   * Returns the copies, each with the logs of another one if those take its snapshot further than its own. `markOrigin`
   * returns the fields that say whose logs these are.
   */
  withBestLogs(copies: readonly Copy<S>[], markOrigin: (withLogs: Copy<S>) => Partial<S>): Copy<S>[] {
    return copies.map((copy) => {
      const combinations = copies.flatMap((other) => {
        const combined = this.combine(copy, other);
        return combined ? [{ ...combined, ...markOrigin(other) }] : [];
      });
      return this.findBest(combinations)[0] ?? copy;
    });
  }

  /** Returns the lineage of one history. The zxids of unrelated histories say nothing about it. */
  #lineageOf(timeline: Timeline): Lineage {
    const isRelated = (inventory: Inventory): boolean => !areUnrelated(timeline, timelineOf(inventory));
    const lineage = this.#lineages.get(timeline) ?? new Lineage(this.#inventories.filter(isRelated), this.#known);
    this.#lineages.set(timeline, lineage);
    return lineage;
  }

  /** Returns whether a state includes a transaction. */
  includes({ zxid: tip, hasOwnGap, intactUntil, timeline }: DataState, zxid: bigint): boolean {
    return this.#lineageOf(timeline).includes(tip, zxid) && (!hasOwnGap || zxid <= intactUntil);
  }

  /** Returns the last change in the files of a source that is missing from a state, or undefined if none is. */
  findMissingChange(state: DataState | undefined, { inventory, state: own }: Copy<S>): bigint | undefined {
    const all = [...inventory.snapshots, ...rangesOf(inventory)].map(({ lastChange }) => lastChange);
    const changes = all.filter((zxid) => zxid > 0n);
    const other = {
      changes,
      hasOwnGap: own?.hasOwnGap ?? false,
      timeline: timelineOf(inventory),
      stamps: own?.stamps ?? [],
    };
    const missing = state ? this.#selectMissing(state, other) : changes;
    return missing.length > 0 ? maxZxid(missing) : undefined;
  }

  #selectMissing(state: DataState, other: Replayed & Pick<DataState, 'changes' | 'hasOwnGap'>): readonly bigint[] {
    if (haveUnrelatedData(state, other)) return other.changes;
    // Two copies that each have a gap can be compared only by their zxids.
    const compared = other.hasOwnGap ? { ...state, hasOwnGap: false } : state;
    return other.changes.filter((zxid) => !this.includes(compared, zxid));
  }

  #findBest<Candidate extends { readonly state: DataState }>(candidates: readonly Candidate[]): Candidate[] {
    const covers = ({ state }: Candidate, { state: other }: Candidate): boolean =>
      this.#selectMissing(state, other).length === 0;
    const ranked = candidates.toSorted((a, b) => byHistory(a.state, b.state));
    const complete = ranked.find((candidate) => ranked.every((other) => covers(candidate, other)));
    // A copy without logs seems related to every history, but cannot have the changes of two unrelated ones.
    if (complete && !hasUnrelatedChanges(ranked.map(({ state }) => state))) return [complete];
    const best: Candidate[] = [];
    for (const candidate of ranked) if (!best.some((better) => covers(better, candidate))) best.push(candidate);
    return best;
  }

  /** Tries each snapshot, because a server that has followed a leader with less data may still have its own files. */
  #chooseState(source: Source): DataState | undefined {
    const { inventory } = source;
    const snapshots = inventory.snapshots.filter(({ isIntact }) => isIntact).reverse();
    const bases = snapshots.length === 0 && hasFirstTransaction(inventory) ? [undefined] : snapshots;
    const timeline = timelineOf(inventory);
    const states = bases.map((snapshot) => ({ state: this.#replay(source, snapshot, timeline) }));
    return this.#findBest(states)[0]?.state;
  }

  /** Follows the logs after a snapshot, up to the first gap or damage. */
  #replay(
    { inventory, isServed, isSuspect }: Source,
    snapshot: SnapshotEntry | undefined,
    timeline: Timeline,
  ): DataState {
    const lineage = this.#lineageOf(timeline);
    let zxid = snapshot?.zxid ?? 0n;
    let timeMs: number | undefined;
    let gapAt = isSuspect ? 0n : undefined;
    const changes: bigint[] = [];
    const stamps: Stamp[] = [];
    for (const range of listRanges(inventory).filter(({ last }) => last >= zxid)) {
      // Without the first condition, hundreds of logs and snapshots would take a minute.
      const hasReceivedSnapshot =
        range.first > zxid + 1n &&
        inventory.snapshots.some((other) => other.isIntact && other.zxid > zxid && other.zxid < range.first);
      const evidence = { reached: lineage.reachedBy(range.first), isLogIntact: !range.followsDamage };
      const isGap = checkContinuity(zxid, range.first, evidence) !== 'continuous';
      if (hasReceivedSnapshot || (isGap && !isServed)) break;
      if (isGap) gapAt ??= zxid;
      zxid = maxZxid([zxid, range.last]);
      timeMs = range.timeMs;
      changes.push(range.lastChange);
      stamps.push(...stampsOf(range));
    }
    const inSnapshot = snapshot?.lastChange ?? 0n;
    return {
      snapshot,
      zxid,
      timeMs,
      intactUntil: lineage.intactUntil(gapAt ?? zxid),
      hasOwnGap: gapAt !== undefined,
      isExact: zxid >= (snapshot?.maxZxid ?? 0n),
      changes: [inSnapshot < zxid ? inSnapshot : zxid, ...changes].filter((change) => change > 0n),
      timeline,
      stamps,
    };
  }
}

function hasUnrelatedChanges(states: readonly DataState[]): boolean {
  // The states of one source have the same timeline, and there may be hundreds of them.
  const changed = states.filter(({ changes }) => changes.length > 0);
  const distinct = [...new Map(changed.map((state) => [state.timeline, state])).values()];
  return distinct.some((state, index) => distinct.slice(0, index).some((other) => haveUnrelatedData(state, other)));
}

/** Lists the ranges of all logs. */
const listRanges = ({ logs }: Inventory): (LoggedRange & { followsDamage: boolean })[] =>
  logs.flatMap(({ ranges }, index) =>
    ranges.map((range) => ({ ...range, followsDamage: logs[index - 1]?.end === 'damaged' })),
  );

/** Returns whether the logs start with the first transaction of a single server or of an ensemble. */
function hasFirstTransaction(inventory: Inventory): boolean {
  const [oldest] = rangesOf(inventory);
  return oldest !== undefined && counterOf(oldest.first) === 1n && epochOf(oldest.first) <= 1;
}
