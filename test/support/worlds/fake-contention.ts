/** Programs that queue for a lock on a server in memory. */
import { onTestFinished } from 'vitest';
import { acquire, type AcquiredLock, type AcquireRequest } from '../../../src/services/recipes/hold/acquire.js';
import type { SessionOptions, ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

export const LOCK = '/app/lock';

export interface LockAttempt {
  readonly session: ZooKeeperSession;
  readonly grant: Promise<AcquiredLock>;
  /** Resolves with the contenders ahead of it, once it has to wait. */
  readonly waits: Promise<readonly string[]>;
}

/** Waits until all work that needs no timer or external event has finished. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

export async function isWaiting(grant: Promise<AcquiredLock>): Promise<boolean> {
  let isOver = false;
  const end = (): void => {
    isOver = true;
  };
  void grant.then(end, end);
  await settled();
  return !isOver;
}

/** The contenders of one test. Those still waiting at its end give up, so that their timers do not affect others. */
export class Contention {
  readonly server = new FakeZooKeeper();
  readonly #over = new AbortController();

  constructor() {
    onTestFinished(() => this.#over.abort());
  }

  /** Requests the lock in a new session. By default it is a mutex. */
  async request(overrides: Partial<AcquireRequest> = {}, options: Partial<SessionOptions> = {}): Promise<LockAttempt> {
    const session = await openFakeSession(this.server, { servers: [], ...options });
    let onWait: AcquireRequest['onWait'] = () => undefined;
    const waits = new Promise<readonly string[]>((resolve) => {
      onWait = ({ before }) => resolve(before);
    });
    const grant = acquire(session, {
      path: LOCK,
      contender: { kind: 'mutex' },
      data: Buffer.from('me'),
      waitMs: null,
      signal: this.#over.signal,
      onWait,
      ...overrides,
    });
    grant.catch(() => undefined);
    return { session, grant, waits };
  }

  async holding(
    overrides: Partial<AcquireRequest> = {},
  ): Promise<AcquiredLock & { readonly session: ZooKeeperSession }> {
    const { session, grant } = await this.request(overrides);
    return { ...(await grant), session };
  }

  /** The sorted full paths of all contenders on the server. */
  get contenders(): readonly string[] {
    return this.server.tree.paths.filter((path) => /\d{10}$/.test(path));
  }
}
