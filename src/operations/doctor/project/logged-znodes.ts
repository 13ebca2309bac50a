/** Reduces the transaction logs of a series of containers to what each znode should be like. Pure. */
import { createHash } from 'node:crypto';
import { findClueIn, type DataClue } from '../../../servers/client-log/index.js';
import type { LoggedChange } from '../../../zookeeper/files/index.js';
import type { AclEntry } from '../../../zookeeper/index.js';
import { toAcl } from '../../../zookeeper/jute/index.js';
import type { ChangeOrigin } from '../../data/index.js';

export interface LoggedWrite extends ChangeOrigin {
  readonly type: 'created' | 'changed';
  /** Whether the write creates a znode that the server removes by itself. */
  readonly isTransient: boolean;
  readonly dataDigest: string;
  readonly clue: DataClue | undefined;
}

interface LoggedDelete extends ChangeOrigin {
  readonly type: 'deleted';
}

interface LoggedAcl extends ChangeOrigin {
  readonly type: 'acl';
  readonly acl: readonly AclEntry[];
  readonly aclVersion: number;
}

type Entry = LoggedWrite | LoggedDelete | LoggedAcl;

/** The changes of a znode that only the old logs have, and that no later change has made irrelevant. */
export interface LoggedZnode {
  readonly path: string;
  /** The last creation, write or delete. */
  content?: LoggedWrite | LoggedDelete;
  acl?: LoggedAcl;
  /** The data of the writes on earlier volumes. It is empty once the current logs have repeated the last write. */
  supersededDigests: string[];
  isTransient: boolean;
  /** Whether the current logs have a change of the znode, such as that of a restore. */
  hasCurrentChange: boolean;
}

/** Data up to this size is kept as it is, which is faster than a hash. */
const MAX_PLAIN_BYTES = 128;

export function digestData(data: Buffer): string {
  if (data.length <= MAX_PLAIN_BYTES) return `=${data.toString('latin1')}`;
  return createHash('sha256').update(data).digest('base64');
}

export class LoggedZnodes {
  /** For each path, the last change of each type on each volume, in the order in which they were added. */
  readonly #entries = new Map<string, Entry[]>();
  readonly #changeCounts = new Map<string, number>();
  /** The data that the current logs have written again after an old log, as a restore does, by path. */
  readonly #repeatedDigests = new Map<string, Set<string>>();
  readonly #clues: readonly DataClue[];
  readonly #currentVolumes: readonly string[];

  constructor(clues: readonly DataClue[], currentVolumes: readonly string[]) {
    this.#clues = clues;
    this.#currentVolumes = currentVolumes;
  }

  add(change: LoggedChange, origin: ChangeOrigin): void {
    const { volume } = origin;
    const entries = this.#entries.get(change.path) ?? [];
    const index = entries.findIndex((other) => other.volume === volume && other.type === change.type);
    if (index >= 0) entries.splice(index, 1);
    const entry = toEntry(change, origin, this.#clues);
    if (this.#isCurrent(entry)) this.#noteRepetition(change.path, entry, entries);
    entries.push(entry);
    this.#entries.set(change.path, entries);
    this.#changeCounts.set(volume, this.#countChanges(volume) + 1);
  }

  #isCurrent({ volume }: Entry): boolean {
    return this.#currentVolumes.includes(volume);
  }

  #noteRepetition(path: string, entry: Entry, earlier: readonly Entry[]): void {
    const digest = digestOf(entry);
    if (digest === undefined || !earlier.some((other) => digestOf(other) === digest)) return;
    this.#repeatedDigests.set(path, (this.#repeatedDigests.get(path) ?? new Set<string>()).add(digest));
  }

  /** Returns the znodes that have to be compared with the live tree. */
  list(): LoggedZnode[] {
    const znodes = Array.from(this.#entries, ([path, entries]) => this.#replay(path, entries));
    return znodes.filter(({ content, acl, isTransient }) => !isTransient && (content ?? acl));
  }

  #replay(path: string, entries: readonly Entry[]): LoggedZnode {
    const znode: LoggedZnode = { path, supersededDigests: [], isTransient: false, hasCurrentChange: false };
    const old = entries.filter((entry) => !this.#isCurrent(entry));
    const current = entries.filter((entry) => this.#isCurrent(entry));
    for (const entry of this.#mergeCopies(old)) applyOldChange(znode, entry);
    for (const entry of current) applyCurrentChange(znode, entry);
    const lastDigest = digestOf(znode.content);
    const wasRestored = lastDigest !== undefined && this.#repeatedDigests.get(path)?.has(lastDigest);
    if (wasRestored) znode.supersededDigests = [];
    return znode;
  }

  /**
   * Sorts changes by time. Each member of an ensemble has logged the same transaction, and only the copy in the longest
   * log is kept, so that one restore is enough. The zxids alone give no order, because a new container repeats them.
   */
  #mergeCopies(entries: readonly Entry[]): Entry[] {
    const sorted = entries.toSorted(
      (a, b) => compareTransactions(a, b) || this.#countChanges(b.volume) - this.#countChanges(a.volume),
    );
    const findBestCopy = (entry: Entry): Entry | undefined =>
      sorted.find((other) => compareTransactions(other, entry) === 0);
    return sorted.filter((entry) => entry.volume === findBestCopy(entry)?.volume);
  }

  #countChanges(volume: string): number {
    return this.#changeCounts.get(volume) ?? 0;
  }
}

const digestOf = (entry: Entry | undefined): string | undefined =>
  entry && 'dataDigest' in entry ? entry.dataDigest : undefined;

const compareTransactions = (a: ChangeOrigin, b: ChangeOrigin): number =>
  a.timeMs - b.timeMs || Number(a.zxid - b.zxid);

/** Keeps no data, which is a view into the buffer of the whole log. */
function toEntry(change: LoggedChange, origin: ChangeOrigin, clues: readonly DataClue[]): Entry {
  if (change.type === 'deleted') return { ...origin, type: 'deleted' };
  if (change.type === 'acl') return { ...origin, type: 'acl', acl: toAcl(change.acl), aclVersion: change.aclVersion };
  // This runs for each write, and a spread would take most of the time.
  return {
    volume: origin.volume,
    zxid: origin.zxid,
    timeMs: origin.timeMs,
    type: change.type,
    isTransient: change.type === 'created' && change.kind !== 'persistent',
    dataDigest: digestData(change.data),
    clue: findClueIn(change.path, change.data, clues),
  };
}

/** Returns the write with an id that a client needs. A later container has only replaced that id with a new one. */
export const findNeededWrite = ({ content }: LoggedZnode): LoggedWrite | undefined =>
  content?.type !== 'deleted' && content?.clue ? content : undefined;

function applyOldChange(znode: LoggedZnode, entry: Entry): void {
  if (entry.type === 'acl') {
    znode.acl = entry;
    return;
  }
  const needed = findNeededWrite(znode);
  if (needed && needed.volume !== entry.volume) return;
  const superseded = znode.content?.volume === entry.volume ? undefined : digestOf(znode.content);
  if (superseded !== undefined) znode.supersededDigests.push(superseded);
  znode.content = entry;
  if (entry.type === 'created') znode.isTransient = entry.isTransient;
  if (entry.type === 'deleted') znode.acl = undefined;
}

/** The current logs show which znodes were deleted or got another ACL on purpose, for example after a restore. */
function applyCurrentChange(znode: LoggedZnode, { type }: Entry): void {
  znode.hasCurrentChange = true;
  if (type === 'acl' || type === 'deleted') znode.acl = undefined;
  if (type === 'deleted' && !findNeededWrite(znode)) znode.content = undefined;
}
