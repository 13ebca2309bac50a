/**
 * Queues the requests of one connection. Those made in one turn of the event loop are sent together, and their replies
 * arrive in order.
 */
import type { ServerSocket } from '../server-socket.js';
import type { Callback, RawNode } from '../client.js';
import { multiReadPacket, readPacket } from './jute.js';
import { PacketReader } from './packet-reader.js';
import { GROUP_SIZE, type ReadGroups } from './read-groups.js';

export const CONNECTION_LOST = -4;
export const UNIMPLEMENTED = -6;
/** Up to this total size, packets are copied into one buffer and sent with one system call. */
const MAX_CONCAT_BYTES = 64 * 1024;
const EMPTY_REPLY = new PacketReader(Buffer.alloc(0));

type ReplyHandler = (code: number, reader: PacketReader) => void;

interface PendingReply {
  readonly xid: number;
  readonly onReply: ReplyHandler;
}

interface Read {
  readonly path: string;
  readonly done: Callback<RawNode>;
}

export class RequestQueue {
  readonly #socket: ServerSocket;
  readonly #groups: ReadGroups;
  /** Pending requests, in the order of their replies. */
  #waiting: PendingReply[] = [];
  #replyCount = 0;
  /** The reads that were queued since the last request of any other kind. They can be sent as a group. */
  #reads: Read[] = [];
  #unsent: Buffer[] = [];
  #isFlushScheduled = false;
  /** Requests made during a SASL handshake. They wait until the session is authenticated. */
  #held: (() => void)[] | undefined;
  #xid = 0;
  #isStopped = false;

  constructor(socket: ServerSocket, groups: ReadGroups) {
    this.#socket = socket;
    this.#groups = groups;
  }

  /** Whether requests are waiting for the end of a SASL handshake. */
  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Returns the next request number, which wraps around at 31 bits. */
  nextXid(): number {
    this.#xid = (this.#xid + 1) & 0x7fffffff;
    return this.#xid;
  }

  send(packet: (xid: number) => Buffer, onReply: ReplyHandler): void {
    this.#sendReads();
    this.#send(packet, onReply);
  }

  /** Reads a node without a watch, possibly together with others. */
  read(path: string, done: Callback<RawNode>): void {
    if (this.#isStopped) done(CONNECTION_LOST);
    else {
      this.#reads.push({ path, done });
      this.#flushSoon();
    }
  }

  /** Sends a packet that has no request number. */
  write(packet: Buffer): void {
    this.#sendReads();
    this.#write(packet);
  }

  /** Sends a step of a handshake. Later requests wait until {@link release}. */
  sendStep(packet: (xid: number) => Buffer, onReply: ReplyHandler): void {
    this.#sendReads();
    const held = this.#held ?? [];
    this.#held = undefined;
    this.#send(packet, onReply);
    this.#held = held;
  }

  release(): void {
    this.#sendReads();
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const send of held) send();
  }

  flush(): void {
    this.#sendReads();
    this.#isFlushScheduled = false;
    const packets = this.#unsent;
    this.#unsent = [];
    if (this.#isStopped || packets.length === 0) return;
    const size = packets.reduce((sum, { length }) => sum + length, 0);
    if (size <= MAX_CONCAT_BYTES)
      this.#socket.write(packets.length === 1 && packets[0] ? packets[0] : Buffer.concat(packets, size));
    else {
      this.#socket.cork();
      for (const packet of packets) this.#socket.write(packet);
      this.#socket.uncork();
    }
  }

  /** Passes a reply to its request. Throws a RangeError if it is malformed or does not match the next request. */
  handleReply(xid: number, code: number, reader: PacketReader): void {
    const next = this.#waiting[this.#replyCount];
    if (next?.xid !== xid) throw new RangeError(`Unexpected reply with xid ${xid}`);
    this.#replyCount += 1;
    if (this.#replyCount === this.#waiting.length || this.#replyCount > 1024) {
      this.#waiting = this.#waiting.slice(this.#replyCount);
      this.#replyCount = 0;
    }
    try {
      next.onReply(code, reader);
    } catch (error) {
      // The reply was malformed, so the request has no result yet.
      next.onReply(CONNECTION_LOST, EMPTY_REPLY);
      throw error;
    }
  }

  /** Stops sending. Later requests fail with a connection loss. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Fails all pending requests with a connection loss. */
  fail(): void {
    const waiting = this.#waiting.splice(0).slice(this.#replyCount);
    for (const { onReply } of waiting) onReply(CONNECTION_LOST, EMPTY_REPLY);
    this.release();
  }

  #send(packet: (xid: number) => Buffer, onReply: ReplyHandler): void {
    if (this.#isStopped) onReply(CONNECTION_LOST, EMPTY_REPLY);
    else if (this.#held) this.#held.push(() => this.#send(packet, onReply));
    else {
      const xid = this.nextXid();
      this.#waiting.push({ xid, onReply });
      this.#write(packet(xid));
    }
  }

  #sendReads(): void {
    const reads = this.#reads;
    if (reads.length === 0) return;
    this.#reads = [];
    if (this.#groups.areUsed) {
      for (let start = 0; start < reads.length; start += GROUP_SIZE)
        this.#sendGroup(reads.slice(start, start + GROUP_SIZE));
    } else {
      for (const read of reads) this.#sendRead(read);
    }
  }

  #sendRead({ path, done }: Read): void {
    this.#send(
      (xid) => readPacket(xid, 'get', path, false),
      (code, reader) => {
        if (code === 0) this.#groups.count(reader.length);
        done(code, code === 0 ? reader.node() : undefined);
      },
    );
  }

  #sendGroup(reads: readonly Read[]): void {
    // After a malformed reply, `onReply` is called again and continues with the remaining reads.
    let next = 0;
    const onReply = (code: number, reader: PacketReader): void => {
      // The server closes the connection after UNIMPLEMENTED, so the reads are retried on the next connection.
      const failure = code === UNIMPLEMENTED ? CONNECTION_LOST : code;
      while (next < reads.length) {
        const result = failure === 0 ? reader.readResult() : failure;
        const node = result === 0 ? reader.node() : undefined;
        const read = reads[next];
        next += 1;
        read?.done(result, node);
      }
    };
    this.#send(
      (xid) =>
        multiReadPacket(
          xid,
          reads.map(({ path }) => path),
        ),
      onReply,
    );
  }

  #write(packet: Buffer): void {
    this.#unsent.push(packet);
    this.#flushSoon();
  }

  #flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    setImmediate(() => this.flush());
  }
}
