/** Warns about the containers that have no record, in the same cases as `containers ls`. */
import { describeMissingRecord } from '../../cli/render/services/unregistered.js';
import type { LookupContext } from '../../servers/sessions/index.js';
import { listServiceRows, type Listing, type LocalLookups, type Unregistered } from '../../services/registry/index.js';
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

  async warn(listing: Listing, lookup: LookupContext): Promise<void> {
    for (const entry of await this.#list(listing, lookup)) lookup.warn(describeMissingRecord(entry));
  }

  async #list(listing: Listing, { session, queryEngine }: LookupContext): Promise<readonly Unregistered[]> {
    const states = statesOf(listing);
    const last = this.#lastSearch;
    const isCurrent = last?.states === states && performance.now() < last.expiresAt;
    if (isCurrent && listing.registrations.length === 0) return last.unregistered;
    const { registry: root, managedCluster, identify } = this.#ui;
    const local: LocalLookups = {
      search: (work) => queryEngine(async (engine) => work(engine, await identify(engine))),
      findCluster: async () => managedCluster?.name,
    };
    const { unlisted, search } = await listServiceRows(
      session,
      { ...listing, denied: [] },
      { root, isAll: false },
      local,
    );
    const unregistered = unlisted.filter(({ skipped }) => !skipped);
    const expiresAt = performance.now() + SEARCH_LIFETIME_MS;
    this.#lastSearch = search === 'thorough' ? { states, expiresAt, unregistered } : undefined;
    return unregistered;
  }
}
