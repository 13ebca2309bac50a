/**
 * One connection of the npm package `zookeeper`. This client does not let the library reconnect after a connection
 * loss, because the library may close its socket while the event loop still watches it. The process then either crashes
 * (libuv reports `EBADF` after `nonblocking_send` of 7.3.0), or reuses the descriptor for another socket, which never
 * gets any events. So the library instance is closed at once, and a new instance resumes the session. None of zkd's
 * code runs inside the library's callbacks.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Timestamp } from '../../runtime/timestamp.js';
import type {
  Client,
  ClientEvents,
  ClientRequests,
  CreateParameters,
  Callback,
  RawAcl,
  RawChildren,
  RawNode,
  ResumeToken,
  WithStat,
} from '../client.js';
import { NULL_DATA } from '../null-data.js';
import type { AclEntry, TransactionStep } from '../port.js';
import { NOT_EXECUTED } from '../session/session-connection.js';
import type { RawStat } from '../stat.js';
import { watchedState, type WatchKind, type Watches } from '../watches.js';
import type { NativeClient, NativeRequests } from './library.js';
import type { ProtocolSession } from './protocol-session.js';

/** The library's `state` while connected. */
const CONNECTED = 3;
const CONNECTION_LOST = -4;
const UNIMPLEMENTED = -6;
const NO_NODE = -101;
const AUTH_FAILED = -113;
const CLOSING = -116;
/** The type of session events. They say nothing about the node, and the watch stays set. */
const SESSION_EVENT = -1;
const DELETED_EVENT = 2;
const EPHEMERAL_FLAGS: readonly number[] = [1, 3];

export class NpmClient implements Client, ClientRequests {
  readonly requests: ClientRequests = this;
  /** This client never requests a read-only connection. */
  readonly isReadOnly = false;
  readonly resumeToken: ResumeToken;
  readonly timeoutMs: number;
  readonly requestedAt: Timestamp;
  readonly isKeeper: boolean;
  readonly #client: NativeClient;
  readonly #protocol: ProtocolSession;
  #events: ClientEvents | undefined;
  #isLost = false;
  #isClosed = false;
  #deferred: (() => void)[] = [];
  /** One function for all watches of a kind, because the library never frees a callback. */
  readonly #watchCallbacks = {
    node: this.#createWatchCallback('node'),
    children: this.#createWatchCallback('children'),
  };

  /** Takes over a library client that is currently connected. */
  constructor(client: NativeClient, requestedAt: Timestamp, protocol: ProtocolSession) {
    const { client_id, client_password, timeout } = client.native;
    // A new library instance cannot tell the server which zxid the session has seen.
    this.resumeToken = { id: client_id, password: Buffer.from(client_password), server: undefined, zxid: 0n };
    this.isKeeper = /^0+$/.test(client_password);
    this.timeoutMs = timeout;
    this.requestedAt = requestedAt;
    this.#client = client;
    this.#protocol = protocol;
    client.on('connecting', () => this.#handleLoss());
    client.on('close', (_client, code) =>
      this.#events?.onEnd(code === AUTH_FAILED ? 'auth-failed' : 'session-expired'),
    );
  }

  defer(task: () => void): void {
    this.#deferred.push(task);
    if (this.#deferred.length > 1) return;
    setImmediate(() => {
      for (const deferred of this.#deferred.splice(0)) deferred();
    });
  }

  listen(events: ClientEvents): void {
    this.#events = events;
  }

  get(path: string, isWatched: boolean, done: Callback<RawNode>): void {
    const onReply = (code: number, _text: string, stat: RawStat | null, data: Buffer | null): void =>
      done(normalizeCode(code), stat ? { stat, data: data ?? NULL_DATA } : undefined);
    this.#send(done, (native) =>
      isWatched ? native.aw_get(path, this.#watchCallbacks.node, onReply) : native.a_get(path, false, onReply),
    );
  }

  exists(path: string, isWatched: boolean, done: Callback<WithStat>): void {
    const onReply = (code: number, _text: string, stat: RawStat | null): void =>
      done(normalizeCode(code), stat ? { stat } : undefined);
    this.#send(done, (native) =>
      isWatched ? native.aw_exists(path, this.#watchCallbacks.node, onReply) : native.a_exists(path, false, onReply),
    );
  }

  children(path: string, isWatched: boolean, done: Callback<RawChildren>): void {
    const onReply = (code: number, _text: string, names: string[] | null, stat: RawStat | null): void =>
      done(normalizeCode(code), stat ? { stat, names: names ?? [] } : undefined);
    this.#send(done, (native) =>
      isWatched
        ? native.aw_get_children2(path, this.#watchCallbacks.children, onReply)
        : native.a_get_children2(path, false, onReply),
    );
  }

  getAcl(path: string, done: Callback<RawAcl>): void {
    this.#protocol.getAcl(path, done);
  }

  create(path: string, data: Uint8Array, creation: CreateParameters, done: Callback<string>): void {
    const { flags, ttlMs, acl } = creation;
    // The library cannot send null or an ACL. An ephemeral node has to belong to the library's session, so it gets
    // empty data instead of null, and its ACL in a later step.
    if ((data === NULL_DATA || acl !== undefined) && !EPHEMERAL_FLAGS.includes(flags)) {
      this.#protocol.create(path, data, creation, (code, response) => this.#awaitWrites(() => done(code, response)));
      return;
    }
    const onReply = (code: number, _text: string, createdPath: string): void => done(normalizeCode(code), createdPath);
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    this.#send(done, (native) =>
      ttlMs === undefined
        ? native.a_create(path, bytes, flags, onReply)
        : native.a_create_ttl(path, bytes, flags, ttlMs, onReply),
    );
  }

  /** Sends the request through the `ProtocolSession`, because the library does not support it. */
  createWithStat(path: string, data: Uint8Array, acl: readonly AclEntry[], done: Callback<WithStat>): void {
    this.#protocol.createWithStat(path, data, acl, (code, response) => this.#awaitWrites(() => done(code, response)));
  }

  set(path: string, data: Uint8Array, version: number, done: Callback<WithStat>): void {
    if (data === NULL_DATA) {
      this.#protocol.set(path, data, version, (code, response) => this.#awaitWrites(() => done(code, response)));
      return;
    }
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    this.#send(done, (native) =>
      native.a_set(path, bytes, version, (code, _text, stat) => done(normalizeCode(code), stat ? { stat } : undefined)),
    );
  }

  delete(path: string, version: number, done: Callback): void {
    this.#send(done, (native) => native.a_delete_(path, version, (code) => done(normalizeCode(code))));
  }

  /** Uses the `ProtocolSession`, because the library returns no stat, and the new ACL may forbid reading it later. */
  setAcl(path: string, acl: readonly AclEntry[], version: number, done: Callback<WithStat>): void {
    this.#protocol.setAcl(path, acl, version, (code, response) => this.#awaitWrites(() => done(code, response)));
  }

  sync(path: string, done: Callback): void {
    this.#send(done, (native) => native.a_sync(path, (code) => done(normalizeCode(code))));
  }

  transact(steps: readonly TransactionStep[], done: Parameters<ClientRequests['transact']>[1]): void {
    this.#protocol.transact(steps, (code, response) => this.#awaitWrites(() => done(code, response)));
  }

  /**
   * Waits until this session's server has applied the writes of the `ProtocolSession`. A `sync` is not enough, because
   * the leader replies to it immediately, although it may apply a transaction later than its followers. All servers
   * apply writes in order, so this waits for another write instead: a delete of a znode that does not exist.
   */
  #awaitWrites(done: () => void): void {
    this.#send(done, (native) => native.a_delete_('/zkd-no-such-znode/x', -1, done));
  }

  /** Sends a credential followed by a dummy read, because the library sends credentials only with another request. */
  authenticate(scheme: string, credential: string, done: Callback): void {
    this.#protocol.authenticate(scheme, credential);
    this.#send(done, (native) => {
      const errorCode = native.add_auth(scheme, credential, (code) => done(normalizeCode(code)));
      if (errorCode === 0) native.a_exists('/', false, () => undefined);
      return errorCode;
    });
  }

  watchTree(_path: string, done: Callback<bigint>): void {
    done(UNIMPLEMENTED);
  }

  restore(watches: Watches): void {
    this.#catchUp();
    for (const { kind, path } of watches.all()) {
      const compare = (code: number, response?: WithStat): void => {
        if (code === 0) watches.compare(kind, path, watchedState(kind, response?.stat));
        else if (code === NO_NODE) watches.compare(kind, path, watchedState(kind, null));
        // For other errors, fire the watch: its owner then reads the node and gets the error. After another connection
        // loss, do nothing, because the next client restores the watches.
        else if (code < NO_NODE) watches.fire(kind, path);
      };
      if (kind === 'node') this.exists(path, true, compare);
      else this.children(path, true, compare);
    }
  }

  /**
   * Closes the disconnected library instance without ending the session. This must happen before another socket is
   * opened, because that socket may get the same descriptor, which is still registered with the event loop.
   */
  drop(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#client.removeAllListeners();
    this.#client.close();
  }

  async end(): Promise<boolean> {
    await nextTurn();
    this.drop();
    await this.#protocol.close();
    return true;
  }

  /**
   * Sends a `sync`, because the server may lag behind what the session has seen. This retries only if the server did
   * not execute the request. After a connection loss, the next client sends its own `sync`.
   */
  #catchUp(): void {
    this.sync('/', (code) => {
      if (NOT_EXECUTED.includes(code)) this.defer(() => this.#catchUp());
    });
  }

  #createWatchCallback(kind: WatchKind) {
    return (type: number, _state: number, path: string): void => {
      if (type !== SESSION_EVENT) this.#events?.onFired(kind, path, type === DELETED_EVENT);
    };
  }

  /**
   * Calls `send`, which returns the library's error code or 0, and then checks the connection: if the library cannot
   * send a request, it closes its socket without reporting that.
   */
  #send(done: (code: number) => void, send: (native: NativeRequests) => number): void {
    const errorCode = this.#isLost ? CONNECTION_LOST : send(this.#client.native);
    if (errorCode !== 0) done(errorCode);
    if (this.#client.native.state === CONNECTED || this.#isLost) return;
    // Close the instance before the event loop polls the closed socket.
    this.drop();
    this.#handleLoss();
  }

  #handleLoss(): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#events?.onLost();
  }
}

/** Maps CLOSING, which a closing library client reports for all pending requests, to a connection loss. */
const normalizeCode = (code: number): number => (code === CLOSING ? CONNECTION_LOST : code);
