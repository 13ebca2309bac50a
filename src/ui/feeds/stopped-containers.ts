/** Remembers the details of stopped containers, so that a poll does not inspect all of them again. */
import type { ContainerDetails, ContainerSummary, Engine } from '../../engine/index.js';

/** A container can run and exit with the same code between two polls. */
const LIFETIME_MS = 60_000;

interface Inspection {
  readonly summary: string;
  readonly details: ContainerDetails | undefined;
}

const isStopped = ({ state }: ContainerSummary): boolean => state === 'exited' || state === 'created';

export class StoppedContainers {
  readonly #inspections = new Map<string, Inspection>();
  #expiresAt = 0;

  /** Returns an engine that inspects a stopped container again only if its entry in `containers` has changed. */
  remember(engine: Engine, containers: readonly ContainerSummary[]): Engine {
    if (performance.now() >= this.#expiresAt) {
      this.#inspections.clear();
      this.#expiresAt = performance.now() + LIFETIME_MS;
    }
    const summaries = new Map(containers.filter(isStopped).map((stopped) => [stopped.id, JSON.stringify(stopped)]));
    for (const [id, { summary }] of this.#inspections) if (summaries.get(id) !== summary) this.#inspections.delete(id);
    const findContainer = (id: string) => this.#find(engine, id, summaries.get(id));
    return new Proxy(engine, {
      get(target, name): unknown {
        const member: unknown = name === 'findContainer' ? findContainer : Reflect.get(target, name);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  }

  async #find(engine: Engine, id: string, summary: string | undefined): Promise<ContainerDetails | undefined> {
    const known = this.#inspections.get(id);
    if (known) return known.details;
    const details = await engine.findContainer(id);
    if (summary !== undefined) this.#inspections.set(id, { summary, details });
    return details;
  }
}
