/**
 * Keeps the agent from registering new containers of a service until they have their file. The gate consists of
 * ephemeral znodes, so it stops blocking registrations when the ZooKeeper session that created them ends.
 */
import type { ContainerSummary } from '../../../engine/index.js';
import { gateMark, passMark, removeMark, setMark, type EngineView } from '../../registry/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';

export class RegistrationGate {
  readonly #root: string;
  readonly #service: string;
  readonly #admitted = new Set<string>();
  #closedBySession: string | undefined;

  constructor(root: string, service: string) {
    this.#root = root;
    this.#service = service;
  }

  /**
   * Starts to block the registration of new containers. Safe to repeat. Containers that are already running at the
   * first call in a session may be serving requests, so they are not blocked.
   */
  async close(session: ZooKeeperSession, view: EngineView, instances: readonly ContainerSummary[]): Promise<void> {
    if (this.#closedBySession !== session.id) {
      this.#admitted.clear();
      await Promise.all(
        instances.filter(({ state }) => state === 'running').map(({ id }) => this.admit(session, view, id)),
      );
      await setMark(session, view.engine.id, gateMark(this.#root, this.#service, session.id), 'ephemeral');
      this.#closedBySession = session.id;
    }
    for (const id of this.#admitted) {
      if (view.containers.some((container) => container.id === id)) continue;
      await removeMark(session, view.engine.id, passMark(session.id, id));
      this.#admitted.delete(id);
    }
  }

  holds(containerId: string): boolean {
    return !this.#admitted.has(containerId);
  }

  async admit(session: ZooKeeperSession, { engine }: EngineView, containerId: string): Promise<void> {
    if (!this.holds(containerId)) return;
    await setMark(session, engine.id, passMark(session.id, containerId), 'ephemeral');
    this.#admitted.add(containerId);
  }
}
