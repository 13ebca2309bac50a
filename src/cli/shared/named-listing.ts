/** Lists the records of a service or of one container, for the commands that take the name of either. */
import type { ContainerSummary } from '../../engine/index.js';
import {
  NO_EXPLANATION,
  labelledService,
  type EngineView,
  type Explanation,
  type Registration,
  type UnregisteredQuery,
} from '../../services/registry/index.js';
import { findNamedContainer } from '../../services/registry/replicas/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Output } from '../output/output.js';
import { readListing, type RegistryListing } from './registry-listing.js';

interface NamedQuery {
  readonly root: string;
  /** The name of a service, or the name or id of a container. */
  readonly name: string;
  /** The number of instances that the caller needs. */
  readonly minCount: number;
}

/** Returns the name of the ensemble's own container if it has a fallback name. */
type FindOwnName = (name: string) => Promise<string>;

interface ListingContext {
  readonly output: Output;
  readonly findOwnName: FindOwnName;
  readonly view: () => Promise<EngineView | undefined>;
  readonly explain: (
    session: ZooKeeperSession,
    listing: RegistryListing,
    query: UnregisteredQuery,
  ) => Promise<Explanation>;
}

/** Returns the container with the name, unless the listing of that service or a label shows that it is a service. */
export async function findSelectedContainer(
  name: string,
  { view, registrations }: Omit<RegistryListing, 'denied'>,
  findOwnName: FindOwnName,
): Promise<ContainerSummary | undefined> {
  if (!view || registrations.length > 0) return undefined;
  const isService = view.containers.some(({ labels }) => labelledService(labels) === name);
  return isService ? undefined : findNamedContainer(await findOwnName(name), view);
}

export function selectRecordsOf<Row extends Pick<Registration, 'container'>>(
  { id }: ContainerSummary,
  rows: readonly Row[],
): Row[] {
  return rows.filter(({ container }) => container?.id === id);
}

export class NamedListing {
  readonly output: Output;
  readonly #query: NamedQuery;
  readonly #context: ListingContext;
  #container: ContainerSummary | undefined;

  constructor(query: NamedQuery, context: ListingContext) {
    this.output = context.output;
    this.#query = query;
    this.#context = context;
  }

  /** Whether the latest listing was that of a container. */
  get isContainer(): boolean {
    return this.#container !== undefined;
  }

  /** Reads the records of the service. If nothing shows that there is one, the name may be that of a container. */
  async read(session: ZooKeeperSession): Promise<RegistryListing> {
    const { root, name, minCount } = this.#query;
    this.#container = undefined;
    const listing = await readListing(session, { root, service: name }, this.#context.view(), this.output);
    const container = await findSelectedContainer(name, listing, this.#context.findOwnName);
    // The agent may name a service after its first container, and others may follow.
    if (!container || (minCount > 1 && labelledService(container.labels) === undefined)) return listing;
    this.#container = container;
    const all = await readListing(session, { root }, Promise.resolve(listing.view), this.output);
    return { ...all, registrations: selectRecordsOf(container, all.registrations) };
  }

  /** Finds out and prints why containers are missing from the latest listing. */
  async explain(session: ZooKeeperSession, listing: RegistryListing): Promise<Explanation> {
    const { root, name } = this.#query;
    const container = this.#container;
    if (container && listing.registrations.length > 0) return NO_EXPLANATION;
    return this.#context.explain(
      session,
      listing,
      container ? { root, name: container.name } : { root, service: name },
    );
  }
}
