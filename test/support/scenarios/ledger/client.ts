/** A client that keeps writing through all faults, and its ledger of acknowledged writes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { openSession, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { writeName } from '../drill-recovery.js';
import { POLLING, SESSION_TIMEOUT_MS, socketOf, type Server } from './servers.js';

const WRITE_INTERVAL_MS = 60;
const NO_DATA = Buffer.alloc(0);

/** The creation of a znode that a server has acknowledged. */
export interface Write {
  readonly name: string;
  readonly zxid: bigint;
  /** The last acknowledged write in the tree to which this one was added. A fork gives a write two successors. */
  readonly previous: Write | undefined;
}

const connect = (servers: readonly Server[], timeoutMs: number): Promise<ZooKeeperSession> =>
  openSession({ servers: servers.map(socketOf), sessionTimeoutMs: SESSION_TIMEOUT_MS, timeoutMs });

async function withSession<T>(
  servers: readonly Server[],
  timeoutMs: number,
  work: (session: ZooKeeperSession) => Promise<T>,
): Promise<T> {
  const session = await connect(servers, timeoutMs);
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

/** Returns the znodes below the root of one server, after it has caught up with its leader. */
export function readTree(server: Server): Promise<Set<string>> {
  const read = async (session: ZooKeeperSession): Promise<Set<string>> => {
    await session.sync('/');
    return new Set((await session.children('/')).children);
  };
  return vi.waitFor(() => withSession([server], 10_000, read), POLLING);
}

/** Commits this many transactions that the ledger does not follow. */
export async function writeFiller(servers: readonly Server[], count: number): Promise<void> {
  const write = async (session: ZooKeeperSession): Promise<void> => {
    const path = await session.create('/filler-', NO_DATA, { mode: 'persistent-sequential' });
    await Promise.all(Array.from({ length: count }, () => session.set(path, NO_DATA)));
  };
  await vi.waitFor(() => withSession(servers, 30_000, write), POLLING);
}

export class Client {
  /** The acknowledged writes of all histories, in the order of their acknowledgement. */
  readonly ledger: Write[] = [];
  #last: Write | undefined;
  #nameCount = 0;
  #writer: { readonly stop: AbortController; readonly done: Promise<void> } | undefined;

  /** Starts to write through any of these servers, one znode at a time. */
  start(servers: readonly Server[]): void {
    if (this.#writer) return;
    const stop = new AbortController();
    this.#writer = { stop, done: this.#keepWriting(servers, stop.signal) };
  }

  async stop(): Promise<void> {
    this.#writer?.stop.abort();
    await this.#writer?.done;
    this.#writer = undefined;
  }

  /** Waits until this many more writes are acknowledged. */
  async waitForWrites(count: number): Promise<void> {
    const total = this.ledger.length + count;
    await vi.waitUntil(() => this.ledger.length >= total, POLLING);
  }

  /** Notes that the next write continues this tree, which may have lost writes. */
  continueFrom(tree: ReadonlySet<string>): void {
    this.#last = this.ledger.findLast(({ name }) => tree.has(name));
  }

  /** Opens a session with a leader, in which the test can send writes after the leader has lost its quorum. */
  async openProposer(leader: Server): Promise<{ propose(count: number): Promise<string[]>; close(): Promise<void> }> {
    const session = await connect([leader], 30_000);
    return {
      propose: async (count) => {
        const names = Array.from({ length: count }, () => this.#nextName());
        for (const name of names) session.create(`/${name}`, NO_DATA).catch(() => undefined);
        await sleep(300);
        // Otherwise the session would send them again after the failover.
        session.cancelWrites();
        return names;
      },
      close: () => session.close(),
    };
  }

  #nextName(): string {
    this.#nameCount += 1;
    return writeName(this.#nameCount);
  }

  async #keepWriting(servers: readonly Server[], signal: AbortSignal): Promise<void> {
    const write = async (session: ZooKeeperSession): Promise<void> => {
      while (!signal.aborted) {
        const name = this.#nextName();
        const { czxid } = await session.createWithStat(`/${name}`, NO_DATA);
        this.#last = { name, zxid: BigInt(czxid), previous: this.#last };
        this.ledger.push(this.#last);
        await sleep(WRITE_INTERVAL_MS);
      }
    };
    while (!signal.aborted) await withSession(servers, 3000, write).catch(() => sleep(100));
  }
}
