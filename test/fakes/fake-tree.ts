/**
 * The data tree of an in-memory ZooKeeper: versions, zxids, sequence numbers, kinds and ACLs as ZooKeeper 3.9 keeps
 * them. It checks in ZooKeeper's own order, so that it reports the same error if a request has two problems. It has no
 * connections and no watches.
 */
import type { SessionReason } from '../../src/reasons.js';
import {
  NULL_DATA,
  OPEN_ACL,
  parentPath,
  type AclEntry,
  type CreateOptions,
  type NodeKind,
  type Permission,
  type Stat,
  type TransactionStep,
} from '../../src/zookeeper/index.js';
import { sessionError } from '../../src/zookeeper/errors.js';
import type { ZkdError } from '../../src/errors.js';

/** Returns an error with a generic verb. A session replaces the verb with that of its request. */
export function treeFailure(reason: SessionReason, path: string): ZkdError {
  return sessionError(reason, { verb: 'use', path });
}

/** The session that makes a request, and its authenticated identities. */
export interface Caller {
  readonly sessionId: string;
  /** `digest` ids: `user:base64(sha1(user:password))`. */
  readonly identities: readonly string[];
  /** Whether ACLs are skipped, as for the test's own calls. */
  readonly isSuper?: boolean;
}

/** A change that may fire watches. */
export interface TreeEvent {
  readonly path: string;
  readonly kind: 'created' | 'changed' | 'deleted';
  /** Whether a caller may read the node, in its current or last state. */
  readonly mayRead: (caller: Caller) => boolean;
}

interface Znode {
  data: Buffer;
  acl: readonly AclEntry[];
  readonly czxid: number;
  mzxid: number;
  pzxid: number;
  readonly ctime: number;
  mtime: number;
  version: number;
  /** The number of children that were ever created, which is the next sequence number. */
  creations: number;
  aversion: number;
  readonly owner: string | null;
  readonly kind: NodeKind;
  readonly ttlMs: number | null;
  readonly children: Set<string>;
}

export const parentOf = (path: string): string => parentPath(path) ?? '/';

/** All permissions, in the order of their bits in the protocol. */
const PERMISSIONS: readonly Permission[] = OPEN_ACL[0]?.permissions ?? [];

const copyOf = (data: Uint8Array): Buffer => (data === NULL_DATA ? NULL_DATA : Buffer.from(data));

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Formats a signed 32-bit number like Java's `%010d`. */
const formatSequence = (creations: number): string => {
  const number = creations | 0;
  return number < 0 ? `-${String(-number).padStart(9, '0')}` : String(number).padStart(10, '0');
};

/** The tree reports every change to `onEvent` after it has been made. */
export class FakeTree {
  /** Set this to false to act like a server without `extendedTypesEnabled`. */
  supportsTtl = true;
  /** The zxid of the transaction in progress, which all its steps share. */
  #transaction: number | undefined;
  /** Set this to false to act like a server before 3.9, which returns the stat of any node to everybody. */
  hidesStats = true;
  onEvent: (event: TreeEvent) => void = () => undefined;
  readonly #nodes = new Map<string, Znode>();
  #zxid = 0;

  constructor() {
    for (const path of ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'])
      this.#add(path, this.#newNode(Buffer.alloc(0), OPEN_ACL));
    this.#node('/zookeeper/config').acl = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }];
  }

  /** The zxid of the last change. */
  get zxid(): number {
    return this.#zxid;
  }

  /** All existing paths, sorted. */
  get paths(): readonly string[] {
    return [...this.#nodes.keys()].sort();
  }

  stat(path: string): Stat | null {
    const node = this.#nodes.get(path);
    return node ? statOf(node) : null;
  }

  read(path: string, caller: Caller): Buffer {
    return copyOf(this.#allowed(path, caller, 'read').data);
  }

  /** Returns the stat of a node, or null if it does not exist. */
  exists(path: string, caller: Caller): Stat | null {
    const node = this.#nodes.get(path);
    if (node && this.hidesStats && !may(node, caller, 'read')) throw treeFailure('no-auth', path);
    return this.stat(path);
  }

  /** Returns the data of a node, or null if it does not exist. */
  readOrNull(path: string, caller: Caller): Buffer | null {
    return this.#nodes.has(path) ? this.read(path, caller) : null;
  }

  /** Returns the names sorted by code point. JavaScript's order is the same, because names contain no surrogates. */
  children(path: string, caller: Caller): string[] {
    return [...this.#allowed(path, caller, 'read').children].sort();
  }

  acl(path: string, caller: Caller): readonly AclEntry[] {
    const node = this.#node(path);
    if (may(node, caller, 'admin')) return node.acl;
    if (!may(node, caller, 'read')) throw treeFailure('no-auth', path);
    return node.acl.map((entry) =>
      entry.scheme === 'digest' ? { ...entry, id: `${entry.id.split(':')[0] ?? ''}:x` } : entry,
    );
  }

  create(path: string, data: Uint8Array, options: CreateOptions, caller: Caller): string {
    const { mode = 'persistent', ttlMs } = options;
    if (ttlMs !== undefined && !this.supportsTtl) throw treeFailure('unsupported', path);
    const acl = fixedAcl(path, options.acl ?? OPEN_ACL, caller);
    if (path === '/') throw treeFailure('node-exists', path);
    const parent = this.#nodes.get(parentOf(path));
    if (!parent) throw treeFailure('no-node', path);
    if (!may(parent, caller, 'create')) throw treeFailure('no-auth', path);
    const createdPath = mode.endsWith('-sequential') ? `${path}${formatSequence(parent.creations)}` : path;
    if (this.#nodes.has(createdPath)) throw treeFailure('node-exists', createdPath);
    if (parent.kind === 'ephemeral') throw treeFailure('no-children-for-ephemerals', createdPath);
    const kind = mode.replace('-sequential', '') as NodeKind;
    const node = {
      ...this.#newNode(data, acl),
      kind,
      ttlMs: ttlMs ?? null,
      owner: kind === 'ephemeral' ? caller.sessionId : null,
    };
    this.#add(createdPath, node);
    this.#notify(createdPath, 'created', node);
    return createdPath;
  }

  set(path: string, data: Uint8Array, version: number | undefined, caller: Caller): Stat {
    const node = this.#allowed(path, caller, 'write');
    if (version !== undefined && version !== node.version) throw treeFailure('bad-version', path);
    Object.assign(node, {
      data: copyOf(data),
      version: node.version + 1,
      mzxid: this.#nextZxid(),
      mtime: Date.now(),
    });
    this.#notify(path, 'changed', node);
    return statOf(node);
  }

  delete(path: string, version: number | undefined, caller: Caller): void {
    if (path === '/') throw treeFailure('invalid-path', path);
    const node = this.#node(path);
    if (!may(this.#node(parentOf(path)), caller, 'delete')) throw treeFailure('no-auth', path);
    if (version !== undefined && version !== node.version) throw treeFailure('bad-version', path);
    if (node.children.size > 0) throw treeFailure('not-empty', path);
    this.#remove(path);
  }

  setAcl(path: string, requested: readonly AclEntry[], version: number | undefined, caller: Caller): Stat {
    const acl = fixedAcl(path, requested, caller);
    const node = this.#allowed(path, caller, 'admin');
    if (version !== undefined && version !== node.aversion) throw treeFailure('bad-version', path);
    Object.assign(node, { acl, aversion: node.aversion + 1 });
    this.#nextZxid();
    return statOf(node);
  }

  /** Executes all steps or none, and calls `onStep` before each one. */
  transact(steps: readonly TransactionStep[], caller: Caller, onStep: (step: TransactionStep) => void): void {
    const notify = this.onEvent;
    const events: TreeEvent[] = [];
    const undo: (() => void)[] = [];
    this.#transaction = ++this.#zxid;
    this.onEvent = (event) => events.push(event);
    try {
      for (const step of steps) {
        undo.unshift(this.#undoer(step.path));
        onStep(step);
        this.#do(step, caller);
      }
    } catch (error) {
      for (const each of undo) each();
      throw error;
    } finally {
      this.onEvent = notify;
      this.#transaction = undefined;
    }
    for (const event of events) notify(event);
  }

  #do(step: TransactionStep, caller: Caller): void {
    const { kind, path } = step;
    if (kind === 'create') this.create(path, step.data, { acl: step.acl }, caller);
    else if (kind === 'set') this.set(path, step.data, step.version, caller);
    else if (kind === 'delete') this.delete(path, step.version, caller);
    else if (step.version !== undefined && step.version !== this.#allowed(path, caller, 'read').version)
      throw treeFailure('bad-version', path);
    else this.#allowed(path, caller, 'read');
  }

  /** Returns a function that restores the current state of a node and of its entry in the parent. */
  #undoer(path: string): () => void {
    const node = this.#nodes.get(path);
    const parent = this.#nodes.get(parentOf(path));
    const before = parent && { pzxid: parent.pzxid, creations: parent.creations };
    const own = node && { ...node };
    return () => {
      if (parent) Object.assign(parent, before);
      if (node) {
        Object.assign(node, own);
        this.#nodes.set(path, node);
        parent?.children.add(nameOf(path));
      } else {
        this.#nodes.delete(path);
        parent?.children.delete(nameOf(path));
      }
    };
  }

  /** Removes the ephemeral nodes of a session that has ended. */
  endSession(sessionId: string): void {
    for (const [path, { owner }] of [...this.#nodes]) if (owner === sessionId) this.#remove(path);
  }

  /** Sets the sequence number that the next child of a node gets. */
  setCreations(path: string, creations: number): void {
    this.#node(path).creations = creations;
  }

  /** Removes empty containers that once had children, and expired TTL nodes, as the server does periodically. */
  sweep(now = Date.now()): void {
    for (const [path, node] of [...this.#nodes].reverse()) {
      const isLeft = node.kind === 'container' && node.creations > 0;
      const isOver = node.ttlMs !== null && node.mtime + node.ttlMs <= now;
      if (node.children.size === 0 && (isLeft || isOver)) this.#remove(path);
    }
  }

  /** Removes a node and everything below it, without checking ACLs. */
  remove(path: string): void {
    for (const child of this.#nodes.get(path)?.children ?? [])
      this.remove(path === '/' ? `/${child}` : `${path}/${child}`);
    if (this.#nodes.has(path)) this.#remove(path);
  }

  #nextZxid(): number {
    return this.#transaction ?? ++this.#zxid;
  }

  #newNode(data: Uint8Array, acl: readonly AclEntry[]): Znode {
    const zxid = this.#nextZxid();
    const now = Date.now();
    const zxids = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: now, mtime: now };
    const versions = { version: 0, creations: 0, aversion: 0 };
    return {
      data: copyOf(data),
      acl,
      ...zxids,
      ...versions,
      owner: null,
      kind: 'persistent',
      ttlMs: null,
      children: new Set(),
    };
  }

  #add(path: string, node: Znode): void {
    this.#nodes.set(path, node);
    const parent = path === '/' ? undefined : this.#nodes.get(parentOf(path));
    if (!parent) return;
    parent.children.add(nameOf(path));
    // Since ZooKeeper 3.6 the counter stays at the last number.
    if (parent.creations !== 2 ** 31 - 1) parent.creations += 1;
    parent.pzxid = node.czxid;
  }

  #notify(path: string, kind: TreeEvent['kind'], node: Znode): void {
    this.onEvent({ path, kind, mayRead: (caller) => may(node, caller, 'read') });
  }

  #remove(path: string): void {
    const node = this.#node(path);
    this.#nodes.delete(path);
    const parent = this.#node(parentOf(path));
    parent.children.delete(nameOf(path));
    parent.pzxid = this.#nextZxid();
    this.#notify(path, 'deleted', node);
  }

  #node(path: string): Znode {
    const node = this.#nodes.get(path);
    if (!node) throw treeFailure('no-node', path);
    return node;
  }

  #allowed(path: string, caller: Caller, permission: Permission): Znode {
    const node = this.#node(path);
    if (!may(node, caller, permission)) throw treeFailure('no-auth', path);
    return node;
  }
}

function may({ acl }: Znode, { identities, isSuper = false }: Caller, permission: Permission): boolean {
  if (isSuper) return true;
  return acl.some(
    ({ scheme, id, permissions }) =>
      permissions.includes(permission) &&
      ((scheme === 'world' && id === 'anyone') || (scheme === 'digest' && identities.includes(id))),
  );
}

/** Validates an ACL and replaces `auth` with the caller's identities, as ZooKeeper does before it reads the tree. */
function fixedAcl(path: string, acl: readonly AclEntry[], { identities }: Caller): readonly AclEntry[] {
  const fixed = acl.flatMap((entry) =>
    entry.scheme === 'auth'
      ? identities.map((id) => ({ scheme: 'digest', id, permissions: entry.permissions }))
      : [entry],
  );
  const isValid = ({ scheme, id }: AclEntry): boolean =>
    (scheme === 'world' && id === 'anyone') ||
    (scheme === 'digest' && id.split(':').length === 2) ||
    (scheme === 'ip' && id !== '');
  if (
    fixed.length === 0 ||
    (acl.some(({ scheme }) => scheme === 'auth') && identities.length === 0) ||
    !fixed.every(isValid)
  )
    throw treeFailure('invalid-acl', path);
  return fixed.map((entry) => ({
    ...entry,
    permissions: PERMISSIONS.filter((permission) => entry.permissions.includes(permission)),
  }));
}

function statOf(node: Znode): Stat {
  const hex = (zxid: number): string => `0x${zxid.toString(16)}`;
  return {
    czxid: hex(node.czxid),
    mzxid: hex(node.mzxid),
    pzxid: hex(node.pzxid),
    ctime: new Date(node.ctime).toISOString(),
    mtime: new Date(node.mtime).toISOString(),
    version: node.version,
    // As ZooKeeper reports it: creations and deletions of children, from the creations it keeps.
    cversion: (node.creations * 2 - node.children.size) | 0,
    aversion: node.aversion,
    ephemeralOwner: node.owner,
    kind: node.kind,
    ttlMs: node.ttlMs,
    dataLength: node.data.length,
    numChildren: node.children.size,
  };
}
