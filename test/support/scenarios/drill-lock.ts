/**
 * Keeps a lock taken on real servers, and checks that it has one holder, and that its fencing tokens grow.
 *
 * A recovery must end the holder's session, and the next token must be higher than every acknowledged zxid. Two holders
 * are accepted only after zkd has warned about them.
 */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { formatHex } from '../../../src/zookeeper/index.js';
import { PacketSplitter } from '../../../src/zookeeper/jute/index.js';
import {
  connectPacket,
  createPacket,
  PING,
  readConnectResponse,
  readPacket,
  type SessionKey,
} from '../../../src/zookeeper/protocol/jute.js';
import type { LockCheck, LockExpectation } from './drill.js';

export const SESSION_TIMEOUT_MS = 20_000;
const REPLY_TIMEOUT_MS = 1500;
const LOCK = '/lock';
const EPHEMERAL = 1;
const NODE_EXISTS = -110;
/** The offsets in a reply. Only the reply to `exists` has a czxid. */
const AT = { zxid: 4, error: 12, czxid: 16 } as const;

/**
 * Sends each packet after the reply to the previous one, and returns the replies that arrive. The session stays open.
 */
function exchange(address: string, packets: readonly Buffer[], timeoutMs: number): Promise<Buffer[]> {
  const { hostname, port } = new URL(`tcp://${address}`);
  const socket = connect({ host: hostname, port: Number(port), timeout: timeoutMs });
  const splitter = new PacketSplitter();
  const replies: Buffer[] = [];
  const sendNext = (): void => {
    const next = packets[replies.length];
    if (next) socket.write(next);
    else socket.destroy();
  };
  socket.on('connect', sendNext);
  socket.on('data', (chunk: Buffer) => {
    for (const reply of splitter.split(chunk)) replies.push(Buffer.from(reply));
    sendNext();
  });
  socket.on('timeout', () => socket.destroy());
  socket.on('error', () => socket.destroy());
  return new Promise((resolve) => socket.on('close', () => resolve(replies)));
}

/**
 * A client that has the lock, and keeps resuming its session with each member in turn. Unlike zkd's client, it never
 * gives up, so it also notices a session that comes back after it has expired.
 */
class Holder {
  /** The longest time for which no server has resumed the session. */
  longestOutageMs = 0;
  #resumedAt = Date.now();
  #lastZxid: bigint;
  #isStopped = false;

  constructor(
    readonly session: SessionKey,
    readonly token: bigint,
  ) {
    this.#lastZxid = token;
  }

  async keepResuming(addresses: () => readonly string[]): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn += 1) {
      const all = addresses();
      await this.resume(all[turn % all.length] ?? '');
      await sleep(300);
    }
  }

  /** A server does not answer if the client has seen a later zxid than it has. */
  async resume(address: string): Promise<'resumed' | 'expired' | 'unanswered'> {
    const request = connectPacket(SESSION_TIMEOUT_MS, this.#lastZxid, this.session);
    const [grant, pong] = await exchange(address, [request, PING], REPLY_TIMEOUT_MS);
    this.longestOutageMs = Math.max(this.longestOutageMs, Date.now() - this.#resumedAt);
    if (!grant) return 'unanswered';
    if (readConnectResponse(grant).timeoutMs <= 0) return 'expired';
    this.#resumedAt = Date.now();
    const zxid = pong?.readBigInt64BE(AT.zxid) ?? 0n;
    if (zxid > this.#lastZxid) this.#lastZxid = zxid;
    return 'resumed';
  }

  stop(): void {
    this.#isStopped = true;
  }
}

export interface LockEnvironment {
  /** The addresses of the current members. */
  readonly addresses: () => readonly string[];
  /** The highest zxid of an acknowledged write. Any of these could have been the token of another lock. */
  readonly highestZxid: () => bigint;
}

export class Lock implements LockCheck {
  #holder: Holder | undefined;

  constructor(readonly environment: LockEnvironment) {}

  async check(expected: LockExpectation): Promise<string> {
    const holder = this.#holder;
    const floor = this.environment.highestZxid();
    // This comes first, because the sessions that a recovery has missed expire after a while.
    const next = await this.#acquire();
    const answers = holder ? await this.#resumeEverywhere(holder) : ['expired'];
    // A leader with outdated data can expire a former holder, which deletes the current holder's znode on all members.
    const mustHaveExpired = expected === 'ended' || (expected !== 'warned' && next !== undefined);
    if (mustHaveExpired) expect(answers, 'the session of the previous holder').toEqual(['expired']);
    if (holder && !next) {
      expect(expected, 'the lock is still taken after a recovery').not.toBe('ended');
      holder.longestOutageMs = 0;
      return `lock: kept with token ${formatHex(holder.token)}`;
    }
    if (!next) throw new Error('The lock is taken before its first holder');
    this.stop();
    this.#holder = next;
    void next.keepResuming(this.environment.addresses);
    if (holder && expected === 'kept')
      expect(holder.longestOutageMs, 'the outage that has ended the session').toBeGreaterThan(SESSION_TIMEOUT_MS / 2);
    expect(next.token, 'the new fencing token').toBeGreaterThan(holder?.token ?? 0n);
    expect(next.token, 'the new fencing token').toBeGreaterThan(floor);
    return `lock: new holder with token ${formatHex(next.token)}`;
  }

  stop(): void {
    this.#holder?.stop();
  }

  /** Returns the different answers of the members. */
  async #resumeEverywhere(holder: Holder): Promise<string[]> {
    const answers = new Set<string>();
    const answerOf = async (address: string): Promise<string> => {
      const answer = await holder.resume(address);
      expect(answer, `the answer of ${address} to the holder`).not.toBe('unanswered');
      return answer;
    };
    for (const address of this.environment.addresses())
      answers.add(await vi.waitFor(() => answerOf(address), { timeout: SESSION_TIMEOUT_MS / 2 }));
    return [...answers];
  }

  /** Tries to take the lock in a new session. Returns undefined if it has a holder. */
  async #acquire(): Promise<Holder | undefined> {
    const [address = ''] = this.environment.addresses();
    const requests = [
      connectPacket(SESSION_TIMEOUT_MS, 0n),
      createPacket(1, LOCK, Buffer.alloc(0), { flags: EPHEMERAL, ttlMs: undefined, acl: undefined }),
      readPacket(2, 'exists', LOCK, false),
    ];
    const [grant, created, stat] = await exchange(address, requests, SESSION_TIMEOUT_MS / 2);
    if (!grant || !created || !stat) throw new Error(`${address} does not respond to a contender for the lock`);
    const error = created.readInt32BE(AT.error);
    expect([0, NODE_EXISTS]).toContain(error);
    return error === 0 ? new Holder(readConnectResponse(grant), stat.readBigInt64BE(AT.czxid)) : undefined;
  }
}
