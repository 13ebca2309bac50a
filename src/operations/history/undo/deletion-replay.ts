/** Follows a tree through one deletion, and keeps each deleted znode as it was at its own delete. */
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import { isWithin, PathSorter, type Scratch } from '../../../znodes/index.js';
import { changesOf, type LoggedChange, type Transaction } from '../../../zookeeper/files/index.js';
import { copyData } from '../../../zookeeper/index.js';
import { OP } from '../../../zookeeper/jute/index.js';
import { MAX_PAUSE_MS } from '../deletions.js';
import { isCounterChange } from '../history.js';
import type { DataVisitor, TransactionStamp } from '../../data/index.js';
import { counterChange, isRelated, parentCounterChange, toNodeChange, type NodeChange } from '../node-changes.js';
import { TRACKING_RULES, type TrackedNode } from './deleted-nodes.js';

export interface DeletionStart extends TransactionStamp {
  readonly session: bigint;
  /** The information that the session had written about itself by that time. */
  readonly declared: DeclaredOwner | null;
}

export class DeletionReplay implements DataVisitor {
  readonly nodes: PathSorter<TrackedNode>;
  /** It stays undefined if the transaction at the zxid deletes nothing. */
  start: DeletionStart | undefined;
  hasEnded = false;
  /** The number of ephemeral znodes that the deletion has removed. */
  ephemeralCount = 0;
  readonly #ephemerals = new Set<string>();
  readonly #declared = new Map<bigint, DeclaredOwner>();
  #lastDeleteMs = 0;
  #hasReachedTree = false;

  constructor(
    private readonly root: string,
    private readonly zxid: bigint,
    scratch: Scratch,
  ) {
    this.nodes = new PathSorter(scratch, TRACKING_RULES);
  }

  /** Applies a change to the tree. */
  visit(change: LoggedChange): void {
    this.#add(parentCounterChange(change));
    if (change.type === 'created' && change.owner !== null) {
      this.#ephemerals.add(change.path);
      const declared = readDeclaration(change.data);
      if (declared) this.#declared.set(change.owner, declared);
      return;
    }
    if (change.type === 'created' || change.type === 'deleted') this.#ephemerals.delete(change.path);
    // A znode that someone else deletes meanwhile may be needed as the parent of a restored one.
    if (change.type === 'deleted' && this.start) return;
    // The parents of the root keep the ACLs that protected the tree when its deletion started.
    if (this.start && !isWithin(this.root, change.path)) return;
    if (isRelated(this.root, change.path)) this.#add(toNodeChange(change));
  }

  /** Follows a transaction after the loaded state. */
  follow(transaction: Transaction): void {
    const changes = changesOf(transaction);
    if (transaction.zxid === this.zxid) this.#startAt(transaction, changes);
    this.hasEnded ||= transaction.zxid >= this.zxid && !this.#continuesAt(transaction);
    for (const change of changes) {
      this.hasEnded ||= this.#hasReachedTree && change.type === 'created' && change.path === this.root;
      if (this.hasEnded) this.#add(parentCounterChange(change));
      else if (this.#isPartOfDeletion(transaction, change)) this.#recordDelete(transaction, change);
      else this.visit(change);
      this.#recordRecreation(change);
    }
  }

  #startAt({ zxid, timeMs, session }: Transaction, changes: readonly LoggedChange[]): void {
    if (!changes.some(({ type }) => type === 'deleted')) return;
    this.start = { zxid, timeMs, session, declared: this.#declared.get(session) ?? null };
    this.#lastDeleteMs = timeMs;
  }

  #continuesAt({ zxid, timeMs, session, type }: Transaction): boolean {
    if (!this.start) return false;
    if (zxid === this.zxid) return true;
    // The servers remove each expired znode for its own reason.
    if (this.start.session === 0n) return false;
    const isSessionEnd = type === OP.close && session === this.start.session;
    return !isSessionEnd && timeMs - this.#lastDeleteMs <= MAX_PAUSE_MS;
  }

  #isPartOfDeletion(transaction: Transaction, change: LoggedChange): boolean {
    if (change.type !== 'deleted' || isCounterChange(transaction, change)) return false;
    return transaction.session === this.start?.session;
  }

  #recordDelete({ zxid, timeMs }: Transaction, { path }: LoggedChange): void {
    const isInTree = isWithin(this.root, path) && isRelated(this.root, path);
    if (this.#ephemerals.delete(path)) {
      if (isInTree) this.ephemeralCount += 1;
      return;
    }
    // The user may want only a part of the deletion, which it reaches minutes after its start.
    if (isInTree || !this.#hasReachedTree) this.#lastDeleteMs = timeMs;
    if (!isInTree) return;
    this.#hasReachedTree = true;
    this.nodes.add({ path, change: noChange(path), deleted: { zxid, timeMs } });
  }

  #recordRecreation(change: LoggedChange): void {
    const { path } = change;
    if (change.type !== 'created' || change.owner !== null) return;
    if (isWithin(this.root, path))
      this.nodes.add({ path, change: noChange(path), recreatedWith: copyData(change.data) });
  }

  #add(change: NodeChange | undefined): void {
    if (change && isRelated(this.root, change.path)) this.nodes.add({ path: change.path, change });
  }
}

const noChange = (path: string): NodeChange => counterChange(path, 0);
