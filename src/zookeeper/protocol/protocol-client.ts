/**
 * A client for ZooKeeper's own protocol: one connection that carries a session. Requests made in one turn of the event
 * loop are sent together, and replies arrive in order. The client sends heartbeats. If the server sends nothing for two
 * thirds of the session timeout, the connection is considered lost.
 */
import type { ServerSocket } from '../server-socket.js';
import type { Timestamp } from '../../runtime/timestamp.js';
import { Authentication } from './authentication.js';
import type { Client, ClientEvents, ResolvedAddress, ResumeToken, SaslChannel } from '../client.js';
import { closePacket, setWatchesPacket, PING, type ConnectResponse, type WatchedPaths } from './jute.js';
import { XID } from './operations.js';
import { PacketReader } from './packet-reader.js';
import { stripChroot, addChroot } from '../paths.js';
import type { NodeChange } from '../port.js';
import { ProtocolRequests } from './protocol-requests.js';
import { ReadGroups } from './read-groups.js';
import { RequestQueue } from './request-queue.js';
import { KEEPER_SUPPORT, type SupportCheck } from '../server-release.js';
import type { Watches, WatchKind } from '../watches.js';

/** The error codes for a session that has moved to another server, and for one that must authenticate first. */
const SESSION_MOVED = -118;
const NOT_AUTHENTICATED = -124;
/** How long to wait for the server to confirm that a session with ephemeral nodes has ended. */
const CLOSE_TIMEOUT_MS = 1500;
/** How long to wait for that confirmation if `awaitsEnd` is set. This is enough for a write to a slow disk. */
const AWAITED_CLOSE_TIMEOUT_MS = 5000;
/** The limit for the paths in one `SetWatches` request. It is low because `jute.maxbuffer` may have been lowered. */
const MAX_WATCH_BATCH_BYTES = 3000;

/** The protocol's event types, with the kinds of watches that they fire. */
const EVENTS: Readonly<Record<number, readonly WatchKind[]>> = {
  1: ['node'],
  2: ['node', 'children'],
  3: ['node'],
  4: ['children'],
};
const CHANGES: Readonly<Record<number, NodeChange['type']>> = { 1: 'created', 2: 'deleted', 3: 'changed' };

export interface EstablishedConnection {
  readonly socket: ServerSocket;
  readonly grant: ConnectResponse;
  readonly requestedAt: Timestamp;
  readonly address: ResolvedAddress;
  /** The latest zxid that the session has seen. */
  readonly zxid: bigint;
  /** Creates the check for the requests that this server supports. `closed` aborts when the connection ends. */
  readonly supportCheckFor: (closed: AbortSignal) => SupportCheck;
  /** Whether `end` waits until the server has committed the end of the session, and has closed the connection. */
  readonly awaitsEnd?: boolean;
}

export class ProtocolClient implements Client {
  readonly requests: ProtocolRequests;
  readonly timeoutMs: number;
  readonly requestedAt: Timestamp;
  readonly #connection: EstablishedConnection;
  readonly #socket: ServerSocket;
  #closeXid: number | undefined;
  #isEndConfirmed = false;
  readonly #chroot: string;
  readonly #heartbeatTimer: NodeJS.Timeout;
  readonly #queue: RequestQueue;
  readonly #authentication: Authentication;
  readonly #closed = new AbortController();
  #events: ClientEvents | undefined;
  /** The last zxid whose events have all arrived. After a reconnect, the server reports only later changes. */
  #zxid: bigint;
  /** The number of pending `SetWatches` requests, whose events have not arrived yet. */
  #pendingRestores = 0;
  #lastReceivedAt = performance.now();
  #lastPingAt = performance.now();
  #isLoggingIn = false;

  constructor(connection: EstablishedConnection, chroot: string | undefined) {
    this.#connection = connection;
    this.#socket = connection.socket;
    this.#chroot = chroot === undefined || chroot === '/' ? '' : chroot;
    this.#zxid = connection.zxid;
    this.timeoutMs = connection.grant.timeoutMs;
    this.requestedAt = connection.requestedAt;
    const supports = this.isKeeper ? KEEPER_SUPPORT : connection.supportCheckFor(this.#closed.signal);
    this.#queue = new RequestQueue(this.#socket, new ReadGroups(supports));
    this.#authentication = new Authentication(this.#queue, () => this.#handleAuthFailure());
    this.requests = new ProtocolRequests({
      queue: this.#queue,
      authentication: this.#authentication,
      chroot: this.#chroot,
      zxid: () => this.#zxid,
      supports,
    });
    this.#heartbeatTimer = setInterval(() => this.#checkHeartbeat(), Math.ceil(this.timeoutMs / 6));
  }

  get resumeToken(): ResumeToken {
    const { grant, address } = this.#connection;
    return {
      id: grant.id.toString(16),
      password: grant.password,
      server: `${address.host}:${address.port}`,
      zxid: this.#zxid,
    };
  }

  get isKeeper(): boolean {
    return this.#connection.grant.isKeeper;
  }

  get isReadOnly(): boolean {
    return this.#connection.grant.isReadOnly;
  }

  defer(task: () => void): void {
    task();
  }

  async withSaslChannel<T>(logIn: (channel: SaslChannel) => Promise<T>): Promise<T> {
    const send = (token: Buffer): ReturnType<SaslChannel['send']> => this.#authentication.sendToken(token);
    this.#isLoggingIn = true;
    try {
      return await logIn({ address: this.#connection.address, closed: this.#closed.signal, send });
    } finally {
      this.#isLoggingIn = false;
    }
  }

  listen(events: ClientEvents): void {
    this.#events = events;
  }

  restore(watches: Watches): void {
    let paths = emptyWatchedPaths();
    let size = 0;
    for (const path of watches.trees()) paths.trees.push(addChroot(this.#chroot, path));
    // Without its watches, the session would miss changes. So drop the connection and let the next one try again.
    const onRestored = (code: number): void => {
      if (code === 0) this.#pendingRestores -= 1;
      else this.handleLoss();
    };
    const flush = (): void => {
      if (size === 0 && paths.trees.length === 0) return;
      const sent = paths;
      this.#pendingRestores += 1;
      this.#queue.send((xid) => setWatchesPacket(xid, this.#zxid, sent), onRestored);
      paths = emptyWatchedPaths();
      size = 0;
    };
    for (const { kind, path, isAbsent } of watches.all()) {
      const serverPath = addChroot(this.#chroot, path);
      if (kind === 'children') paths.children.push(serverPath);
      else paths[isAbsent ? 'absent' : 'data'].push(serverPath);
      size += Buffer.byteLength(serverPath) + 4;
      if (size > MAX_WATCH_BATCH_BYTES) flush();
    }
    flush();
  }

  drop(): void {
    this.#stop();
    this.#socket.destroy();
  }

  async end({ needsConfirmation } = { needsConfirmation: false }): Promise<boolean> {
    if (this.#queue.isStopped) return false;
    this.#queue.flush();
    this.#stop();
    const { awaitsEnd } = this.#connection;
    // ClickHouse Keeper cannot resume a session, so a missing reply could not lead to another attempt.
    const needsReply = needsConfirmation && !this.isKeeper;
    const limitMs = awaitsEnd ? AWAITED_CLOSE_TIMEOUT_MS : CLOSE_TIMEOUT_MS;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(() => {
        this.#socket.destroy();
        resolve();
      }, limitMs);
      const onClosed = (): void => {
        clearTimeout(timer);
        resolve();
      };
      // The server closes the connection when it has ended the session.
      this.#socket.on('close', onClosed);
      this.#closeXid = this.#queue.nextXid();
      const packet = closePacket(this.#closeXid);
      // For a reply, keep the socket open. A server that reads the end of the stream disconnects at once, before
      // it has committed the end of the session.
      if (awaitsEnd || needsReply) this.#socket.write(packet);
      else this.#socket.end(packet, needsConfirmation ? undefined : onClosed);
    });
    this.#socket.unref?.();
    return this.#isEndConfirmed || !needsReply;
  }

  /** Handles a packet from the server. Throws a RangeError if it is malformed. */
  receive(packet: Buffer): void {
    this.#lastReceivedAt = performance.now();
    const reader = new PacketReader(packet);
    const xid = reader.int();
    const zxid = reader.long();
    const code = reader.int();
    // Since 3.9, an event carries the zxid of its transaction. Do not record that zxid yet, because more events of the
    // same transaction may follow.
    if (xid !== XID.event && this.#pendingRestores === 0 && zxid > this.#zxid) this.#zxid = zxid;
    if (xid === XID.ping) return;
    if (xid === this.#closeXid) {
      this.#isEndConfirmed = code === 0;
      // The program of a tunnel may report that the server has closed the connection only after the end of its input.
      this.#socket.end();
    } else if (xid === XID.event) this.#fire(reader);
    else if (xid === XID.auth) this.#authentication.handleReply(code);
    else {
      this.#queue.handleReply(xid, code, reader);
      // In both cases this connection is no longer usable: the session has moved to another server, or is not
      // authenticated.
      if (code === SESSION_MOVED) this.handleLoss();
      else if (code === NOT_AUTHENTICATED) this.#handleAuthFailure();
    }
  }

  /** Closes a connection that was lost or has become unusable, and fails its pending requests. */
  handleLoss(): void {
    if (this.#queue.isStopped) return;
    this.drop();
    this.#events?.onLost();
    this.#authentication.fail();
    this.#queue.fail();
  }

  #fire(reader: PacketReader): void {
    const type = reader.int();
    reader.int();
    const path = stripChroot(this.#chroot, reader.string());
    const change = CHANGES[type];
    for (const kind of EVENTS[type] ?? []) this.#events?.onFired(kind, path, change === 'deleted');
    if (change) this.#events?.onChange({ type: change, path });
  }

  /** Ends the session after the server has rejected the credentials. Reconnecting would only fail again. */
  #handleAuthFailure(): void {
    if (this.#queue.isStopped) return;
    this.#events?.onEnd('auth-failed');
    this.handleLoss();
  }

  /**
   * Sends a ping when one is due, and gives up on a server that has been silent for too long. On a busy machine,
   * received data may not have been processed yet, so one turn of the event loop passes before giving up.
   */
  #checkHeartbeat(): void {
    const idleMs = (): number => performance.now() - this.#lastReceivedAt;
    const maxIdleMs = (2 / 3) * this.timeoutMs;
    const pingIntervalMs = this.timeoutMs / 3 - this.timeoutMs / 12;
    const isLoggingIn = this.#isLoggingIn || this.#queue.isHeld;
    if (idleMs() > maxIdleMs) {
      setImmediate(() => {
        if (idleMs() > maxIdleMs) this.handleLoss();
      });
    } else if (!isLoggingIn && performance.now() - this.#lastPingAt >= pingIntervalMs) {
      // Other requests do not replace a ping: reads on a follower of ClickHouse Keeper keep no session alive.
      this.#lastPingAt = performance.now();
      this.#queue.write(PING);
    }
  }

  #stop(): void {
    this.#queue.stop();
    this.#closed.abort();
    clearInterval(this.#heartbeatTimer);
  }
}

const emptyWatchedPaths = (): { readonly [Kind in keyof WatchedPaths]: string[] } => ({
  data: [],
  absent: [],
  children: [],
  trees: [],
});
