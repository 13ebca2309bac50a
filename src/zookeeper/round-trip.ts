/**
 * Proves that a server can have a write committed now. Its mode does not: after a partition servers keep their roles
 * for five ticks. Nor does `sync`, which an isolated leader answers. No znode is created or changed.
 *
 * Each write waits for the answer to the previous one. A write that arrives during an fsync also waits for the next
 * one, and on a slow disk the leader drops its followers for that delay (`syncLimit`).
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
import { openSocket } from './server-socket.js';

export type RoundTrip =
  /** `session` has ended. `zxids` are those of its first and its last answer, if the server has accepted the writes. */
  | {
      readonly outcome: 'done';
      readonly session: SessionKey;
      readonly zxids?: Zxids | undefined;
      /** How long the first transaction took. Undefined if none was sent. */
      readonly writeMs?: number | undefined;
    }
  | { readonly outcome: 'closed' | 'silent'; readonly session?: undefined };

interface Zxids {
  readonly first: bigint;
  readonly last: bigint;
}

export interface RoundTripOptions {
  /** The time limit for each answer. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /**
   * The session of an earlier round trip. The server is then asked for this one, which writes nothing: a follower has
   * to ask its leader before it can answer that the session has ended.
   */
  readonly after?: SessionKey | undefined;
  /** How many empty transactions are sent; one by default. */
  readonly writes?: number;
  /** Sends the transactions without waiting for their answers. That is load, and no probe. */
  readonly isPipelined?: boolean;
  /** Called when the server has granted the session. */
  readonly onGrant?: () => void;
}

const SESSION_TIMEOUT_MS = 10_000;
/** The server demands authentication, and ends the session that it has granted. */
const NOT_AUTHENTICATED = -124;
const WRITE_XID = 1;
const CLOSE_XID = 2;
/** The connection counts against `maxClientCnxns` until the server has closed it. A proxy may not pass that on. */
const DISCONNECT_TIMEOUT_MS = 500;

/** Rejects only if the signal aborts. */
export function roundTrip(address: Address, options: RoundTripOptions): Promise<RoundTrip> {
  const { timeoutMs, signal, after, writes = 1, isPipelined = false, onGrant } = options;
  return new Promise((resolve, reject) => {
    const splitter = new PacketSplitter();
    let session: SessionKey | undefined;
    let firstZxid: bigint | undefined;
    let writeMs: number | undefined;
    let grantedAt = 0;
    let unsent = writes;
    let pendingReplies = writes;
    let success: RoundTrip | undefined;
    let cancelTimeout = (): void => undefined;
    const end = (failure: RoundTrip): void => {
      cancelTimeout();
      socket.destroy();
      if (signal?.aborted) reject(signal.reason as Error);
      else resolve(success ?? failure);
    };
    const restartTimeout = (ms: number): void => {
      cancelTimeout();
      cancelTimeout = setLoopAwareTimeout(ms, () => end({ outcome: 'silent' }));
    };
    const succeed = (result: RoundTrip): void => {
      success = result;
      socket.end();
      restartTimeout(DISCONNECT_TIMEOUT_MS);
    };
    const sendNext = (): void => {
      const count = isPipelined ? unsent : Math.min(unsent, 1);
      unsent -= count;
      // Opening a session is a write of the quorum, unless sessions are local. A transaction always is one.
      const write = transactionPacket(WRITE_XID, [{ kind: 'check', path: '/' }]);
      if (count > 0) socket.write(Buffer.concat(Array.from({ length: count }, () => write)));
      else if (pendingReplies === 0) socket.write(closePacket(CLOSE_XID));
      restartTimeout(timeoutMs);
    };
    const receive = (packet: Buffer): void => {
      if (success) return;
      if (after) succeed({ outcome: 'done', session: after });
      else if (session) receiveReply(packet, session);
      else {
        session = readConnectResponse(packet);
        grantedAt = performance.now();
        onGrant?.();
        sendNext();
      }
    };
    const receiveReply = (packet: Buffer, granted: SessionKey): void => {
      const zxid = packet.readBigInt64BE(4);
      const code = packet.readInt32BE(12);
      if (packet.readInt32BE() === CLOSE_XID || code === NOT_AUTHENTICATED) {
        const zxids = firstZxid && code === 0 ? { first: firstZxid, last: zxid } : undefined;
        succeed({ outcome: 'done', session: granted, zxids, writeMs });
        return;
      }
      if (code === 0) firstZxid ??= zxid;
      writeMs ??= performance.now() - grantedAt;
      pendingReplies -= 1;
      sendNext();
    };
    const onData = (chunk: Buffer): void => {
      try {
        for (const packet of splitter.split(chunk)) receive(packet);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        end({ outcome: 'closed' });
      }
    };
    const request = connectPacket(SESSION_TIMEOUT_MS, 0n, after);
    const socket = openSocket(address, address.tls, (ready) => ready.write(request), onData);
    restartTimeout(timeoutMs);
    socket.on('error', () => undefined).on('close', () => end({ outcome: 'closed' }));
    if (signal) addAbortSignal(signal, socket);
  });
}
