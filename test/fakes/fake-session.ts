/**
 * ZooKeeper and its sessions in memory, for tests of whatever stands on `ZooKeeperSession`. A request takes a turn of
 * the event loop, as a real one takes a round trip, and those of one session are answered in order. A test drops
 * connections, expires sessions, lets requests fail with or without effect, and changes the tree behind everybody's
 * back.
 */
import { ZkdError } from '../../src/errors.js';
import type { SessionReason } from '../../src/reasons.js';
import { currentTimestamp, type Timestamp } from '../../src/runtime/timestamp.js';
import { isWithin } from '../../src/znodes/index.js';
import type * as port from '../../src/zookeeper/port.js';
import { digestId } from '../../src/zookeeper/index.js';
import { sessionError, type ZnodeOperation } from '../../src/zookeeper/errors.js';
import { checkPath } from '../../src/zookeeper/paths.js';
import {
  checkAcl,
  checkSteps,
  checkTtl,
  MAX_REQUEST_BYTES,
  requestSize,
  requestTooLargeError,
  transactionSize,
  toVersionNumber,
} from '../../src/zookeeper/session/request-checks.js';
import { type Caller, FakeTree, parentOf, treeFailure, type TreeEvent } from './fake-tree.js';
import type { FakeClient } from './session-reports.js';

/** The port's methods that are a request. */
export type FakeMethod = Exclude<
  keyof port.ZooKeeperSession,
  | 'id'
  | 'isReadOnly'
  | 'timeoutMs'
  | 'connectedAt'
  | 'state'
  | 'chroot'
  | 'close'
  | 'acceptsRequestSize'
  | 'hasCredentials'
  | 'isSuperUser'
  | 'authenticate'
>;

export interface FakeRequest {
  readonly method: FakeMethod;
  /** With the chroot. */
  readonly path: string;
  readonly sessionId: string;
}

interface Failure {
  readonly method: FakeMethod;
  readonly reason: SessionReason;
  readonly path?: string;
  readonly applied?: boolean;
}

/** Everything a test may put below a path. */
export interface FakeNode extends port.CreateOptions {
  readonly data?: string | Uint8Array;
}

const TEST: Caller = { sessionId: '0x0', identities: [], isSuper: true };
/** As in "Cannot ... znode". */
const VERBS: Readonly<Record<FakeMethod, string>> = {
  get: 'read',
  exists: 'read',
  children: 'list the children of',
  create: 'create',
  createWithStat: 'create',
  set: 'set',
  delete: 'delete',
  countBelow: 'read',
  getAcl: 'read the ACL of',
  setAcl: 'set the ACL of',
  transact: 'write',
  sync: 'sync',
  watchNode: 'watch',
  watchChildren: 'watch',
  watchTree: 'watch',
};
// Tests may replace the timers of the process; round trips go on.
const nextTurn = setImmediate;

/** A server that all sessions of a test talk to. See the head of the file. */
export class FakeZooKeeper {
  readonly tree = new FakeTree();
  /** Every request, in the order they were answered. */
  readonly requests: FakeRequest[] = [];
  /** Called when a request's turn has come, before it is done: the place to change something behind a walk's back. */
  onRequest: (request: FakeRequest) => void = () => undefined;
  /** False: as a server before 3.6, which watches no trees. */
  hasTreeWatches = true;
  /** Why no session can be opened. */
  unreachable: string | undefined;
  /** Requests under way, and the most there ever were. */
  inFlight = 0;
  maxInFlight = 0;
  readonly #sessions = new Map<string, FakeSession>();
  readonly #failures: Failure[] = [];
  #count = 0;

  constructor() {
    this.tree.onEvent = (event) => {
      for (const session of this.#sessions.values()) session.notice(event);
    };
  }

  /** Puts a node there, with its parents, or other data into one that is there. Nobody's permission is asked. */
  put(path: string, { data = '', ...options }: FakeNode = {}): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    if (this.tree.stat(path)) {
      this.tree.set(path, bytes, undefined, TEST);
      return;
    }
    if (parentOf(path) !== '/' && !this.tree.stat(parentOf(path))) this.put(parentOf(path));
    this.tree.create(path, bytes, options, TEST);
  }

  /** Puts many nodes there, each with its own path as its data. */
  putAll(paths: Iterable<string>): void {
    for (const path of paths) this.put(path, { data: path });
  }

  /** A node and all below it goes. */
  remove(path: string): void {
    this.tree.remove(path);
  }

  /** The data as text; undefined where there is no such node. */
  text(path: string): string | undefined {
    return this.tree.readOrNull(path, TEST)?.toString();
  }

  /**
   * Lets the next call of a method (on a path, where one is given) reject. `applied`: after it has had its effect.
   * Several queue up.
   */
  failNext(
    method: FakeMethod,
    reason: SessionReason,
    options: { readonly path?: string; readonly applied?: boolean } = {},
  ): void {
    this.#failures.push({ method, reason, ...options });
  }

  /** The session is over and its ephemerals are gone, as when nothing was heard of it for too long. */
  expire({ id }: { readonly id: string }): void {
    this.#sessions.get(id)?.finish('expired');
  }

  /** The connection is gone; requests wait until `reconnect`, at most for their operation's time. */
  disconnect({ id }: { readonly id: string }): void {
    this.#sessions.get(id)?.disconnect();
  }

  /**
   * The same session on a new connection. Watches that missed something fire. `timeoutMs`: what the servers grant by
   * now.
   */
  reconnect({ id }: { readonly id: string }, { timeoutMs }: { readonly timeoutMs?: number } = {}): void {
    this.#sessions.get(id)?.reconnect(timeoutMs);
  }

  /** The sessions there are, for servers that tell of them. */
  get clients(): readonly FakeClient[] {
    return Array.from(this.#sessions.values(), (session) => session.describe());
  }

  /** For `openFakeSession`. */
  admit(options: port.SessionOptions, from: string): FakeSession {
    options.signal?.throwIfAborted();
    if (this.unreachable !== undefined)
      throw new ZkdError('zookeeper-unavailable', this.unreachable, { details: { reason: 'connection-lost' } });
    for (const { scheme, credential } of options.auth ?? [])
      if (scheme !== 'digest' || !credential.includes(':'))
        throw sessionError('auth-failed', { verb: 'open', path: '/' });
    const id = `0x1000000000000${(++this.#count).toString(16).padStart(3, '0')}`;
    const session = new FakeSession(this, { id, address: `${from}:${40_000 + this.#count}` }, options);
    this.#sessions.set(session.id, session);
    return session;
  }

  /** For sessions: the failure that a test wants here. */
  takeFailure(method: FakeMethod, path: string): Failure | undefined {
    const index = this.#failures.findIndex((failure) => failure.method === method && (failure.path ?? path) === path);
    return index < 0 ? undefined : this.#failures.splice(index, 1)[0];
  }

  /** For sessions: this one is no more. */
  forget(id: string): void {
    this.#sessions.delete(id);
    this.tree.endSession(id);
  }
}

/**
 * Opens a session on a server of the test's, which sees it come from an address. Implements `OpenSession` once the
 * server is bound.
 */
export async function openFakeSession(
  server: FakeZooKeeper,
  options: port.SessionOptions = { servers: [{ host: 'fake', port: 2181 }] },
  from = '127.0.0.1',
): Promise<port.ZooKeeperSession> {
  await new Promise<void>((resolve) => nextTurn(resolve));
  return server.admit(options, from);
}

class FakeWatch implements port.Watch {
  readonly #signals: port.WatchSignal[] = [];
  #waiting: { resolve: (signal: port.WatchSignal) => void; reject: (error: unknown) => void }[] = [];
  #end: ZkdError | undefined;
  /** As it was asked for, without the chroot. */
  readonly path: string;
  readonly isFor: (event: TreeEvent) => boolean;
  sawDeletion = false;

  constructor(path: string, isFor: (event: TreeEvent) => boolean) {
    this.path = path;
    this.isFor = isFor;
  }

  next(): Promise<port.WatchSignal> {
    const signal = this.#signals.shift();
    if (signal) return Promise.resolve(signal);
    if (this.#end) return Promise.reject(this.#end);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  tell(signal: port.WatchSignal): void {
    const waiting = this.#waiting.shift();
    if (waiting) waiting.resolve(signal);
    else this.#signals.push(signal);
    if (signal === 'fired')
      this.end(
        sessionError('closed', { verb: VERBS.watchNode, path: this.path }, { explanation: 'the watch has fired' }),
      );
  }

  end(error: ZkdError): void {
    this.#end ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

class FakeSession implements port.ZooKeeperSession {
  readonly id: string;
  timeoutMs: number;
  connectedAt: Timestamp = currentTimestamp();
  state: port.SessionState = 'connected';
  readonly isReadOnly = false;
  readonly #server: FakeZooKeeper;
  #asker: Caller;
  readonly #chroot: string;
  readonly #operationMs: number;
  readonly #watches = new Set<FakeWatch>();
  readonly #trees = new Map<string, (change: port.NodeChange) => void>();
  /** Those that were to be told of something while the connection was gone. */
  readonly #missed = new Set<FakeWatch>();
  readonly #wakers = new Set<() => void>();
  readonly #seen: Pick<FakeClient, 'serverPort' | 'establishedAtMs'> & { readonly address: string };
  #own = 0;
  #isClosing = false;

  constructor(
    server: FakeZooKeeper,
    { id, address }: { readonly id: string; readonly address: string },
    {
      servers,
      chroot = '',
      sessionTimeoutMs = 10_000,
      timeoutMs = 10_000,
      auth = [],
      isSuperUser = false,
    }: port.SessionOptions,
  ) {
    this.id = id;
    this.#seen = { address, serverPort: servers[0]?.port ?? 0, establishedAtMs: Date.now() };
    this.timeoutMs = sessionTimeoutMs;
    this.#server = server;
    this.#asker = {
      sessionId: id,
      identities: auth.map(({ credential }) => digestId(credential)),
      isSuper: isSuperUser,
    };
    this.#chroot = chroot === '/' ? '' : chroot;
    this.#operationMs = timeoutMs;
  }

  get chroot(): string | null {
    return this.#chroot === '' ? null : this.#chroot;
  }

  get isSuperUser(): boolean {
    return this.#asker.isSuper === true;
  }

  get hasCredentials(): boolean {
    return this.#asker.identities.length > 0;
  }

  async authenticate(_scheme: string, credential: string): Promise<void> {
    await turn();
    this.#asker = { ...this.#asker, identities: [...this.#asker.identities, digestId(credential)] };
  }

  get(path: string): Promise<port.NodeData> {
    return this.#request('get', path, (full, tree) => ({ data: tree.read(full, this.#asker), stat: this.#stat(full) }));
  }

  exists(path: string): Promise<port.Stat | null> {
    return this.#request('exists', path, (full, tree) => tree.exists(full, this.#asker));
  }

  children(path: string): Promise<port.NodeChildren> {
    return this.#request('children', path, (full) => this.#children(full));
  }

  create(path: string, data: Uint8Array, options: port.CreateOptions = {}): Promise<string> {
    return this.#request('create', path, (full, tree) => {
      const asked = { verb: VERBS.create, path };
      checkTtl(options);
      checkSize(asked, requestSize(full, data));
      if (options.acl) checkAcl(asked, options.acl, this);
      return tree.create(full, data, options, this.#asker).slice(this.#chroot.length);
    });
  }

  createWithStat(path: string, data: Uint8Array): Promise<port.Stat> {
    return this.#request('createWithStat', path, (full, tree) => {
      checkSize({ verb: VERBS.createWithStat, path }, requestSize(full, data));
      return this.#stat(tree.create(full, data, {}, this.#asker));
    });
  }

  set(path: string, data: Uint8Array, { version }: { readonly version?: number } = {}): Promise<port.Stat> {
    return this.#request('set', path, (full, tree) => {
      toVersionNumber(version);
      checkSize({ verb: VERBS.set, path }, requestSize(full, data));
      return tree.set(full, data, version, this.#asker);
    });
  }

  delete(path: string, { version }: { readonly version?: number } = {}): Promise<void> {
    return this.#request('delete', path, (full, tree) => {
      toVersionNumber(version);
      tree.delete(full, version, this.#asker);
    });
  }

  countBelow(path: string): Promise<number | null> {
    return this.#request(
      'countBelow',
      path,
      (full, tree) => tree.paths.filter((other) => other !== full && isWithin(full, other)).length,
    );
  }

  getAcl(path: string): Promise<port.NodeAcl> {
    return this.#request('getAcl', path, (full, tree) => ({
      acl: tree.acl(full, this.#asker),
      stat: this.#stat(full),
    }));
  }

  setAcl(
    path: string,
    acl: readonly port.AclEntry[],
    { version }: { readonly version?: number } = {},
  ): Promise<port.Stat> {
    return this.#request('setAcl', path, (full, tree) => {
      toVersionNumber(version);
      checkAcl({ verb: VERBS.setAcl, path }, acl, this);
      return tree.setAcl(full, acl, version, this.#asker);
    });
  }

  async acceptsRequestSize(bytes: number): Promise<boolean> {
    return bytes <= MAX_REQUEST_BYTES;
  }

  async transact(steps: readonly port.TransactionStep[]): Promise<void> {
    const [first] = steps;
    if (!first) return;
    await this.#request('transact', first.path, (_full, tree) => {
      checkSteps(steps, this);
      checkSize({ verb: first.kind, path: first.path }, transactionSize(steps, this.#chroot));
      let refused = first;
      const whole = new Map(steps.map((step) => [{ ...step, path: `${this.#chroot}${step.path}` }, step]));
      try {
        tree.transact([...whole.keys()], this.#asker, (step) => (refused = whole.get(step) ?? first));
      } catch (error) {
        if (!(error instanceof ZkdError)) throw error;
        const asked = { verb: refused.kind, path: refused.path };
        throw sessionError(error.details['reason'] as SessionReason, asked, { outcome: 'not-applied' });
      }
    });
  }

  sync(path: string): Promise<void> {
    return this.#request('sync', path, () => undefined);
  }

  watchNode(
    path: string,
    { isExpected = false }: { readonly isExpected?: boolean } = {},
  ): Promise<{ readonly node: port.NodeData | null; readonly watch: port.Watch }> {
    return this.#request('watchNode', path, (full, tree) => {
      const data = isExpected ? tree.read(full, this.#asker) : tree.readOrNull(full, this.#asker);
      const watch = this.#watch(path, (event) => event.path === full);
      return { node: data && { data, stat: this.#stat(full) }, watch };
    });
  }

  watchChildren(path: string): Promise<port.NodeChildren & { readonly watch: port.Watch }> {
    return this.#request('watchChildren', path, (full) => {
      const children = this.#children(full);
      const isFor = (event: TreeEvent): boolean =>
        event.kind !== 'changed' &&
        event.path !== '/' &&
        (parentOf(event.path) === full || (event.path === full && event.kind === 'deleted'));
      return { ...children, watch: this.#watch(path, isFor) };
    });
  }

  watchTree(path: string, onChange: (change: port.NodeChange) => void): Promise<port.TreeWatch | null> {
    return this.#request('watchTree', path, (full, tree) => {
      if (!this.#server.hasTreeWatches) return null;
      this.#trees.set(full === '/' ? '' : full, onChange);
      return { zxid: BigInt(tree.zxid), connection: this.#watch(path, () => false) };
    });
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    while (this.#own > 0 && this.state === 'connected') await turn();
    this.finish('closed');
  }

  /** For the server. */
  describe(): FakeClient {
    const { id, timeoutMs, state } = this;
    const ephemerals = this.#server.tree.paths.filter((path) => this.#server.tree.stat(path)?.ephemeralOwner === id);
    const watched = [...new Set(Array.from(this.#watches, ({ path }) => `${this.#chroot}${path}`))];
    return { ...this.#seen, id, timeoutMs, ephemerals, watched, ...(state === 'disconnected' && { address: null }) };
  }

  /** For the server: this has happened. */
  notice(event: TreeEvent): void {
    // Since 3.9.2 nobody is told of what he may not read.
    const isTold = this.state === 'connected' && event.mayRead(this.#asker);
    for (const [root, onChange] of isTold ? this.#trees : [])
      if (event.path === root || event.path.startsWith(`${root}/`))
        onChange({ type: event.kind, path: event.path.slice(this.#chroot.length) || '/' });
    for (const watch of this.#watches) {
      if (!watch.isFor(event)) continue;
      if (this.state === 'connected') this.#fire(watch, event);
      else this.#missed.add(watch);
    }
  }

  disconnect(): void {
    if (this.state !== 'connected') return;
    this.state = 'disconnected';
    for (const watch of this.#watches) watch.tell('disconnected');
  }

  reconnect(grantedMs = this.timeoutMs): void {
    if (this.state !== 'disconnected') return;
    this.timeoutMs = Math.min(this.timeoutMs, grantedMs);
    this.connectedAt = currentTimestamp();
    this.state = 'connected';
    for (const watch of this.#watches) watch.tell('connected');
    for (const watch of this.#missed) this.#fire(watch);
    this.#missed.clear();
    this.#wake();
  }

  get isOver(): boolean {
    return this.state === 'expired' || this.state === 'closed';
  }

  finish(state: 'expired' | 'closed'): void {
    if (this.isOver) return;
    this.state = state;
    this.#server.forget(this.id);
    for (const watch of this.#watches) watch.end(this.#over('watchNode', watch.path));
    this.#wake();
  }

  async #request<T>(method: FakeMethod, path: string, perform: (full: string, tree: FakeTree) => T): Promise<T> {
    checkPath(path);
    if (this.#isClosing) throw this.#failure('closed', method, path);
    const server = this.#server;
    const full = path === '/' && this.#chroot !== '' ? this.#chroot : `${this.#chroot}${path}`;
    this.#own += 1;
    server.maxInFlight = Math.max(server.maxInFlight, (server.inFlight += 1));
    try {
      await turn();
      if (this.state === 'disconnected') await this.#reconnected(method, path);
      if (this.state !== 'connected') throw this.#over(method, path);
      const request = { method, path: full, sessionId: this.id };
      server.onRequest(request);
      // The test may have ended it just now.
      if (this.isOver) throw this.#over(method, path);
      server.requests.push(request);
      const failure = server.takeFailure(method, full);
      // Of a lost transaction nobody is told more, whether it was done or not.
      const isUnknown = method === 'transact' && failure?.reason === 'connection-lost';
      if (failure && !failure.applied)
        throw this.#failure(failure.reason, method, path, isUnknown ? { outcome: 'unknown' } : {});
      const answer = perform(full, server.tree);
      if (failure) throw this.#failure(failure.reason, method, path, { outcome: 'unknown' });
      return answer;
    } catch (error) {
      throw this.#seenFromHere(error, method, full, path);
    } finally {
      this.#own -= 1;
      server.inFlight -= 1;
    }
  }

  #failure(
    reason: SessionReason,
    method: FakeMethod,
    path: string,
    options: { readonly outcome?: 'unknown' } = {},
  ): ZkdError {
    return sessionError(reason, { verb: VERBS[method], path }, options);
  }

  /** The tree knows nothing of a chroot, nor of what was asked. */
  #seenFromHere(error: unknown, method: FakeMethod, full: string, path: string): unknown {
    if (!(error instanceof ZkdError)) return error;
    const { reason, path: named, outcome } = error.details;
    if (outcome !== undefined || typeof reason !== 'string' || typeof named !== 'string' || !named.startsWith(full))
      return error;
    return this.#failure(reason as SessionReason, method, `${path}${named.slice(full.length)}`);
  }

  async #reconnected(method: FakeMethod, path: string): Promise<void> {
    const deadline = performance.now() + this.#operationMs;
    while (this.state === 'disconnected') {
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) throw this.#failure('connection-lost', method, path);
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#wakers.add(resolve);
        timer = setTimeout(resolve, leftMs);
      });
      clearTimeout(timer);
    }
  }

  #wake(): void {
    for (const wake of this.#wakers) wake();
    this.#wakers.clear();
  }

  #over(method: FakeMethod, path: string): ZkdError {
    return this.#failure(this.state === 'expired' ? 'session-expired' : 'closed', method, path);
  }

  /** It is over with that. */
  #fire(watch: FakeWatch, event?: TreeEvent): void {
    this.#watches.delete(watch);
    watch.sawDeletion = event?.kind === 'deleted' && event.path === `${this.#chroot}${watch.path}`;
    watch.tell('fired');
  }

  #watch(path: string, isFor: (event: TreeEvent) => boolean): FakeWatch {
    const watch = new FakeWatch(path, isFor);
    this.#watches.add(watch);
    return watch;
  }

  #stat(full: string): port.Stat {
    const stat = this.#server.tree.stat(full);
    if (!stat) throw treeFailure('no-node', full);
    return stat;
  }

  #children(full: string): port.NodeChildren {
    return { children: this.#server.tree.children(full, this.#asker), stat: this.#stat(full) };
  }
}

const turn = (): Promise<void> => new Promise((resolve) => nextTurn(resolve));

function checkSize(asked: ZnodeOperation, size: number): void {
  if (size > MAX_REQUEST_BYTES) throw requestTooLargeError(asked, size);
}
