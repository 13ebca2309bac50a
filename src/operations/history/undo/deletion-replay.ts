/** Follows a tree through the selected deletes, and keeps each deleted znode as it was at its own delete. */
import { isDeleteRequest } from '../../../applications/index.js';
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import { isWithin, PathSorter, type Scratch } from '../../../znodes/index.js';
import { changesOf, type LoggedChange, type Transaction } from '../../../zookeeper/files/index.js';
import { copyData } from '../../../zookeeper/index.js';
import type { DataVisitor, TransactionStamp } from '../../data/index.js';
import { isTransient } from '../deletions/removal-finder.js';
import { counterChange, isRelated, parentCounterChange, toNodeChange, type NodeChange } from '../node-changes.js';
import { SettingsLog } from '../settings-log.js';
import { TRACKING_RULES, type TrackedNode } from './deleted-nodes.js';
import type { SelectedDeletes } from './select-deletes.js';

export interface DeletionStart extends TransactionStamp {
  readonly session: bigint;
  /** The information that the session had written about itself by that time. */
  readonly declared: DeclaredOwner | null;
}

export class DeletionReplay implements DataVisitor {
  readonly nodes: PathSorter<TrackedNode>;
  /** It is set when the replay reaches the first delete. */
  start: DeletionStart | undefined;
  /** The number of ephemeral znodes that the deletion has removed. */
  ephemeralCount = 0;
  /** The requests to delete that existed during the deletion, also outside of the tree. */
  readonly deleteRequests = new Set<string>();
  readonly settings = new SettingsLog();
  readonly #ephemerals = new Set<string>();
  readonly #declared = new Map<bigint, DeclaredOwner>();

  constructor(
    private readonly root: string,
    scratch: Scratch,
  ) {
    this.nodes = new PathSorter(scratch, TRACKING_RULES);
  }

  visit(change: LoggedChange, zxid?: bigint): void {
    this.settings.load(change, zxid);
    this.#apply(change);
  }

  /** Applies a change to the tree. */
  #apply(change: LoggedChange): void {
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
    this.#trackRequest(change);
    // The parents of the root keep the ACLs that protected the tree when its deletion started.
    if (this.start && !isWithin(this.root, change.path)) return;
    if (isRelated(this.root, change.path)) this.#add(toNodeChange(change));
  }

  /** Follows a transaction after the loaded state. */
  follow(transaction: Transaction, { first, last, zxids }: SelectedDeletes): void {
    const { zxid, timeMs, session } = transaction;
    if (zxid === first.zxid) this.start = { zxid, timeMs, session, declared: this.#declared.get(session) ?? null };
    const changes = changesOf(transaction);
    for (const [index, change] of changes.entries()) {
      if (isTransient(changes, index)) {
        this.#add(parentCounterChange(change));
        continue;
      }
      this.settings.follow(change, zxid);
      const isSelected = zxids.has(zxid) || (session === first.session && this.#ephemerals.has(change.path));
      if (zxid > last.zxid) this.#add(parentCounterChange(change));
      else if (change.type === 'deleted' && isSelected) this.#recordDelete(transaction, change);
      else this.#apply(change);
      this.#recordRecreation(session, change);
    }
  }

  #trackRequest({ type, path }: LoggedChange): void {
    if (type === 'deleted') this.deleteRequests.delete(path);
    else if (type === 'created' && isDeleteRequest(path)) this.deleteRequests.add(path);
  }

  #recordDelete({ zxid, timeMs }: Transaction, { path }: LoggedChange): void {
    const isEphemeral = this.#ephemerals.delete(path);
    if (!isWithin(this.root, path) || !isRelated(this.root, path)) return;
    if (isEphemeral) this.ephemeralCount += 1;
    else this.nodes.add({ path, change: noChange(path), deleted: { zxid, timeMs } });
  }

  #recordRecreation(session: bigint, change: LoggedChange): void {
    const { path } = change;
    if (change.type !== 'created' || change.owner !== null) return;
    if (isWithin(this.root, path))
      this.nodes.add({ path, change: noChange(path), recreations: [{ session, data: copyData(change.data) }] });
  }

  #add(change: NodeChange | undefined): void {
    if (change && isRelated(this.root, change.path)) this.nodes.add({ path: change.path, change });
  }
}

const noChange = (path: string): NodeChange => counterChange(path, 0);
