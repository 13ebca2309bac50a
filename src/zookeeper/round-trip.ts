/**
 * Verifies that a server can get a write committed now, without creating or changing a znode. The server's mode (leader
 * or follower) is not enough, because servers keep their roles for five ticks after a partition. A `sync` is not enough
 * either, because an isolated leader still replies to it.
 *
 * Each write waits for the reply to the previous one. A write that arrives during an fsync also has to wait for the
 * next fsync, and on a slow disk that delay makes the leader drop its followers (`syncLimit`).
 */
import { addAbortSignal } from 'node:stream';
import { setLoopAwareTimeout } from '../runtime/async/loop-aware-timeout.js';
import type { Address } from './four-letter-words.js';
import {
  closePacket,
  connectPacket,
  readConnectResponse,
  transactionPacket,
  type SessionKey,
} from './protocol/jute.js';
import { PacketSplitter } from './protocol/packet-reader.js';
import { isTunnelFailure, openSocket, setupMsOf, type ServerSocket } from './server-socket.js';
import { ignoreError } from '../runtime/ignore-error.js';

export type RoundTrip =
  /** A success. `session` is closed by now. `zxids` are from the first and last reply, if all requests succeeded. */
  | {
      readonly outcome: 'done';
      readonly session: SessionKey;
      readonly zxids?: Zxids;
      /** How long the first transaction took. Undefined if none was sent. */
      readonly writeMs?: number;
    }
  | { readonly outcome: 'closed' | 'silent'; readonly session?: undefined };

interface Zxids {
  readonly first: bigint;
  readonly last: bigint;
}

export interface RoundTripOptions {
  /** The timeout for each reply. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /**
   * The closed session of an earlier round trip. If set, the round trip only tries to resume that session. This writes
   * nothing, but still tests the leader: a follower has to contact it before replying that the session has ended.
   * ClickHouse Keeper grants a new session instead, which needs its leader too.
   */
  readonly after?: SessionKey;
  /** How many empty transactions are sent; one by default. */
  readonly writes?: number;
  /** Whether to send all transactions without waiting for replies. Use this to generate load, not to probe. */
  readonly isPipelined?: boolean;
  /** Called when the server has granted the session. */
  readonly onGrant?: () => void;
}

const SESSION_TIMEOUT_MS = 10_000;
/** The error code of a server that requires authentication. It then ends the session that it has granted. */
const NOT_AUTHENTICATED = -124;
/** The codes of a transaction that has passed the quorum: success, and no permission to read the root. */
const COMMITTED_CODES: readonly number[] = [0, -102];
const WRITE_XID = 1;
const CLOSE_XID = 2;
/**
 * How long to wait for the server to close the connection. Until it does, the connection counts against
 * `maxClientCnxns`. The wait is limited, because a proxy may not forward the close.
 */
const DISCONNECT_TIMEOUT_MS = 500;

/**
 * Opens a session, sends empty transactions, and closes the session. Rejects only if the signal aborts, or if a tunnel
 * is broken.
 */
export function roundTrip(address: Address, options: RoundTripOptions): Promise<RoundTrip> {
  const { signal } = options;
  return new Promise((resolve, reject) => {
    const onEnd = (result: RoundTrip): void => (signal?.aborted ? reject(signal.reason as Error) : resolve(result));
    const connection = new RoundTripConnection(address, options, onEnd);
    connection.socket.on('error', (error) => {
      if (isTunnelFailure(error)) reject(error);
    });
    if (signal) addAbortSignal(signal, connection.socket);
  });
}

class RoundTripConnection {
  readonly socket: ServerSocket;
  readonly #options: RoundTripOptions;
  readonly #onEnd: (result: RoundTrip) => void;
  readonly #splitter = new PacketSplitter();
  #session: SessionKey | undefined;
  #firstZxid: bigint | undefined;
  #writeMs: number | undefined;
  #grantedAt = 0;
  #unsentWrites: number;
  #pendingReplies: number;
  /** The result once the last write is acknowledged. ClickHouse Keeper does not reply to the end of the session. */
  #acknowledged: RoundTrip | undefined;
  #success: RoundTrip | undefined;
  #cancelTimeout = (): void => undefined;

  constructor(address: Address, options: RoundTripOptions, onEnd: (result: RoundTrip) => void) {
    this.#options = options;
    this.#onEnd = onEnd;
    this.#unsentWrites = options.writes ?? 1;
    this.#pendingReplies = this.#unsentWrites;
    const request = connectPacket(SESSION_TIMEOUT_MS, 0n, options.after);
    this.socket = openSocket(
      address,
      address.tls,
      (socket) => socket.write(request),
      (chunk) => this.#receiveChunk(chunk),
    );
    this.#restartTimeout(options.timeoutMs + setupMsOf(address));
    this.socket.on('error', ignoreError('The round trip reports that the connection was closed'));
    this.socket.on('close', () => this.#end(this.#acknowledged ?? { outcome: 'closed' }));
  }

  #receiveChunk(chunk: Buffer): void {
    try {
      for (const packet of this.#splitter.split(chunk)) this.#receivePacket(packet);
    } catch (error) {
      // A RangeError means that the server does not speak the protocol, or has rejected the handshake.
      if (!(error instanceof RangeError)) throw error;
      this.#end({ outcome: 'closed' });
    }
  }

  #receivePacket(packet: Buffer): void {
    if (this.#success) return;
    const { after } = this.#options;
    if (after) this.#receiveResumption(packet, after);
    else if (this.#session) this.#receiveReply(packet, this.#session);
    else this.#receiveSession(packet);
  }

  #receiveResumption(packet: Buffer, session: SessionKey): void {
    const isGranted = readConnectResponse(packet).timeoutMs > 0;
    if (isGranted) this.socket.write(closePacket(CLOSE_XID));
    this.#succeed({ outcome: 'done', session });
  }

  #receiveSession(packet: Buffer): void {
    this.#session = readConnectResponse(packet);
    this.#grantedAt = performance.now();
    this.#options.onGrant?.();
    this.#sendNext();
  }

  #receiveReply(packet: Buffer, session: SessionKey): void {
    const xid = packet.readInt32BE();
    const zxid = packet.readBigInt64BE(4);
    const code = packet.readInt32BE(12);
    if (xid === CLOSE_XID || code === NOT_AUTHENTICATED) {
      const zxids = this.#firstZxid && code === 0 ? { first: this.#firstZxid, last: zxid } : undefined;
      this.#succeed({ outcome: 'done', session, zxids, writeMs: this.#writeMs });
      return;
    }
    if (code === 0) this.#firstZxid ??= zxid;
    this.#writeMs ??= performance.now() - this.#grantedAt;
    this.#pendingReplies -= 1;
    if (this.#pendingReplies === 0 && COMMITTED_CODES.includes(code))
      this.#acknowledged = { outcome: 'done', session, writeMs: this.#writeMs };
    this.#sendNext();
  }

  /** Sends the next transactions. After the reply to the last one, closes the session. */
  #sendNext(): void {
    const count = this.#options.isPipelined ? this.#unsentWrites : Math.min(this.#unsentWrites, 1);
    this.#unsentWrites -= count;
    // Opening a session needs no quorum if sessions are local, but a transaction always does.
    const write = transactionPacket(WRITE_XID, [{ kind: 'check', path: '/' }]);
    if (count > 0) this.socket.write(Buffer.concat(Array.from({ length: count }, () => write)));
    else if (this.#pendingReplies === 0) this.socket.write(closePacket(CLOSE_XID));
    this.#restartTimeout(this.#options.timeoutMs);
  }

  /** Records the result, and waits for the server to close the connection. */
  #succeed(result: RoundTrip): void {
    this.#success = result;
    this.socket.end();
    this.#restartTimeout(DISCONNECT_TIMEOUT_MS);
  }

  #restartTimeout(timeoutMs: number): void {
    this.#cancelTimeout();
    this.#cancelTimeout = setLoopAwareTimeout(timeoutMs, () => this.#end({ outcome: 'silent' }));
  }

  /** Ends the round trip. `fallback` is its result unless it has already succeeded. */
  #end(fallback: RoundTrip): void {
    this.#cancelTimeout();
    this.socket.destroy();
    this.#onEnd(this.#success ?? fallback);
  }
}
