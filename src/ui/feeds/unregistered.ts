/** Warns about the containers that have no record, in the same cases as `containers ls`. */
import { describeMissingRecord } from '../../cli/render/unregistered.js';
import type { LookupContext } from '../../servers/sessions/index.js';
import {
  explainUnregistered,
  listEvidentlyUnregistered,
  type Listing,
  type Unregistered,
} from '../../services/registry/index.js';
import type { UiContext } from '../context.js';

/** A thorough search inspects every running container, so it is repeated only after this time or a change of state. */
const SEARCH_LIFETIME_MS = 60_000;

interface Search {
  readonly states: string;
  readonly expiresAt: number;
  readonly unregistered: readonly Unregistered[];
}

const statesOf = ({ view }: Listing): string =>
  view.containers.map(({ id, state, health }) => `${id} ${state} ${health}`).join();

export class UnregisteredWarnings {
  readonly #ui: UiContext;
  #lastSearch: Search | undefined;

  constructor(ui: UiContext) {
    this.#ui = ui;
  }

  /** Only an empty list is worth a thorough search. */
  async warn(listing: Listing, lookup: LookupContext): Promise<void> {
    const isEmpty = listing.registrations.length === 0;
    const unregistered = isEmpty
      ? await this.#searchThoroughly(listing, lookup)
      : await this.#listEvident(listing, lookup);
    for (const entry of unregistered) lookup.warn(describeMissingRecord(entry));
  }

  async #listEvident(listing: Listing, { session }: LookupContext): Promise<readonly Unregistered[]> {
    const { registry: root, managedCluster } = this.#ui;
    this.#lastSearch = undefined;
    const query = { root, cluster: managedCluster?.name };
    return (await listEvidentlyUnregistered(session, listing, query)).unregistered;
  }

  async #searchThoroughly(listing: Listing, { session, queryEngine }: LookupContext): Promise<readonly Unregistered[]> {
    const states = statesOf(listing);
    const last = this.#lastSearch;
    if (last?.states === states && performance.now() < last.expiresAt) return last.unregistered;
    const { registry: root, identify } = this.#ui;
    const explanation = await queryEngine(async (engine) =>
      explainUnregistered(session, engine, listing, { root, ...(await identify(engine)) }),
    );
    if (!explanation) return [];
    const unregistered = explanation.unregistered.filter(({ skipped }) => !skipped);
    this.#lastSearch = { states, expiresAt: performance.now() + SEARCH_LIFETIME_MS, unregistered };
    return unregistered;
  }
}
