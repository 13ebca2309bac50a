/** Finds the latest changes of data and of ACLs, and the latest runs, for `history` to suggest their undo. Pure. */
import { commonAncestor, hasSequenceNumber, isTemporaryAcl, isWithin } from '../../../znodes/index.js';
import { parentPath } from '../../../zookeeper/index.js';
import { OP, toAcl } from '../../../zookeeper/jute/index.js';
import type { LoggedChange, Transaction } from '../../../zookeeper/files/index.js';
import type { TransactionStamp } from '../../data/index.js';
import { continuesChange, createsEphemeral, hasBookkeeping, toWrite, type Write } from './group-changes.js';
import { LatestRuns, type RunSummary } from './latest-runs.js';

/** zkd keeps the revisions of configuration roots here, which must never go back. */
const OWN_STATE = '/zkd';

export interface ChangeSummary {
  readonly kind: 'data' | 'acl';
  readonly session: bigint;
  readonly first: TransactionStamp;
  /** The smallest tree that has all changed znodes, and that existed before the change. */
  area: string;
  /** The number of writes. */
  count: number;
}

interface OpenChange {
  readonly summary: ChangeSummary;
  last: Write;
  /** Whether it has replaced something. Mere creations and deletes have other commands. */
  hasOverwritten: boolean;
  isRequested: boolean;
}

export class LatestChanges {
  readonly #latest = new Map<ChangeSummary['kind'], ChangeSummary>();
  readonly #open = new Map<bigint, OpenChange>();
  /** The znodes that zkd has created with a temporary ACL. Their final ACL is no change that a user has made. */
  readonly #unfinished = new Set<string>();
  readonly #runs = new LatestRuns();

  /** The changes, the oldest first. */
  get all(): ChangeSummary[] {
    return [...this.#latest.values()].sort((a, b) => Number(a.first.zxid - b.first.zxid));
  }

  /** The runs that are more than one of the changes, the oldest first. */
  get runs(): RunSummary[] {
    const changes = this.all;
    return this.#runs.all.filter((run) =>
      changes.every(({ first, count }) => first.zxid !== run.first.zxid || count !== run.count),
    );
  }

  /**
   * `changes` are all those of the transaction, and `relevant` those that an undo in the tree would revert.
   * `isRequested` tells whether the history lists any of them.
   */
  add(
    transaction: Transaction,
    changes: readonly LoggedChange[],
    relevant: readonly LoggedChange[],
    isRequested: boolean,
  ): void {
    if (transaction.type === OP.close) return this.#close(transaction.session);
    const written = relevant.filter((change) => !this.#isOwnBookkeeping(change) && !joinsQueue(change));
    if (written.length === 0) return this.#runs.addOtherWrite(transaction.session, changes);
    for (const change of written) if (change.type === 'deleted') this.#forgetChangesOf(change.path);
    const write = toWrite(transaction, written);
    this.#runs.add(write, changes, written, isRequested);
    if (createsEphemeral(changes) || hasBookkeeping(changes)) return void this.#open.delete(write.session);
    const open = this.#continueOrStart(write, written);
    const { summary } = open;
    for (const change of written) summary.area = commonAncestor(summary.area, areaOf(change));
    summary.count += written.length;
    // A `config apply` that only adds or removes keys also writes the state of its root, outside the tree.
    open.hasOverwritten ||= changes.some(
      ({ type, path }) => type === 'changed' || type === 'acl' || path.includes(`${OWN_STATE}/config/`),
    );
    open.isRequested ||= isRequested;
    if (open.hasOverwritten && open.isRequested) this.#latest.set(summary.kind, summary);
  }

  #close(session: bigint): void {
    this.#open.delete(session);
    this.#runs.finish(session);
  }

  /** Nothing is left of a change in a tree that has been deleted since. */
  #forgetChangesOf(deleted: string): void {
    for (const [kind, { area }] of this.#latest) if (area === deleted) this.#latest.delete(kind);
    this.#runs.forget(deleted);
  }

  #isOwnBookkeeping(change: LoggedChange): boolean {
    const isTemporary = 'acl' in change && change.acl.length > 1 && isTemporaryAcl(toAcl(change.acl));
    if (isTemporary) this.#unfinished.add(change.path);
    return isTemporary || (change.type === 'acl' && this.#unfinished.delete(change.path));
  }

  #continueOrStart(write: Write, [change]: readonly LoggedChange[]): OpenChange {
    const current = this.#open.get(write.session);
    if (current && continuesChange(current.last, write)) {
      current.last = write;
      return current;
    }
    const kind = write.type === OP.setAcl ? 'acl' : 'data';
    const summary = { kind, session: write.session, first: write, area: change?.path ?? '/', count: 0 } as const;
    const open = { summary, last: write, hasOverwritten: false, isRequested: false };
    this.#open.set(write.session, open);
    return open;
  }
}

/** A user's program may take a lock before it writes, which is no part of the change. */
const joinsQueue = (change: LoggedChange): boolean => createsEphemeral([change]) && hasSequenceNumber(change.path);

const areaOf = ({ type, path }: LoggedChange): string => (type === 'created' ? (parentPath(path) ?? '/') : path);

/** Returns whether the undo of a change in the tree at `root` covers this znode. Both paths include the chroot. */
export function isUndoable(root: string, path: string, chroot: string): boolean {
  const ownState = chroot === '/' ? OWN_STATE : `${chroot}${OWN_STATE}`;
  return isWithin(root, path) && (!isWithin(ownState, path) || isWithin(ownState, root));
}
