/** Finds the rows of `containers ls` and the causes of missing ones, for that command and for the web UI. */
import {
  NO_EXPLANATION,
  listServiceRows,
  readRegistry,
  type EngineView,
  type Explanation,
  type LocalLookups,
  type RegistryQuery,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { EmptyRegistry } from '../render/services/empty-registry.js';
import { describeUnregistered, summarizeUnregistered } from '../render/services/unregistered.js';
import { warnIfChrootIsMissing } from '../target/missing-chroot.js';
import { findSelectedContainer, selectRecordsOf } from './named-listing.js';
import type { RegistryListing } from './registry-listing.js';

type Rows = Explanation & Pick<EmptyRegistry, 'rows'>;
type ExplainedListing = Rows & EmptyRegistry & Pick<RegistryListing, 'registrations'>;

interface ListingContext {
  readonly session: ZooKeeperSession;
  /** Whether the containers without a record get rows. */
  readonly isAll: boolean;
  /** Whether to name the other services if the requested one has no rows. This reads every record. */
  readonly namesOtherServices: boolean;
  readonly view: Promise<EngineView | undefined>;
  readonly local: LocalLookups;
  /** Reads the records, and reports their problems. */
  readonly read: (query: RegistryQuery, view: Promise<EngineView | undefined>) => Promise<RegistryListing>;
  readonly findOwnName: (name: string) => Promise<string>;
  readonly warn: (text: string) => void;
}

export async function listContainers(query: RegistryQuery, context: ListingContext): Promise<ExplainedListing> {
  const { session, view, read, warn, namesOtherServices } = context;
  const listing = await read(query, view);
  const { registrations } = listing;
  const ofContainer = await listContainer(listing, query, context);
  if (ofContainer) return ofContainer;
  if (registrations.length === 0) await warnIfChrootIsMissing(session, { printWarningOnce: warn });
  const found = await listRows(listing, query, context);
  const mayBeMistyped = query.service !== undefined && found.rows.length === 0 && found.unregistered.length === 0;
  const otherServices = mayBeMistyped && namesOtherServices ? await listServices(session, query.root) : [];
  return { ...found, registrations, otherServices };
}

/** Returns whether a list that has rows should suggest an agent. `describeEmptyRegistry` decides for an empty one. */
export const needsAgent = ({ agent, rows, unregistered }: Rows): boolean =>
  agent === 'absent' && rows.length > 0 && unregistered.length > 0;

/** Returns undefined unless the name is that of a container that has rows, instead of a service. */
async function listContainer(
  ofService: RegistryListing,
  { root, service }: RegistryQuery,
  context: ListingContext,
): Promise<ExplainedListing | undefined> {
  const { isAll, view, read, findOwnName } = context;
  const container = service === undefined ? undefined : await findSelectedContainer(service, ofService, findOwnName);
  if (!container) return undefined;
  const listing = await read({ root }, view);
  const registrations = selectRecordsOf(container, listing.registrations);
  const needsCause = isAll && registrations.length === 0;
  const found = needsCause ? await listRows(listing, { root }, context) : { ...NO_EXPLANATION, rows: registrations };
  const rows = selectRecordsOf(container, found.rows);
  if (rows.length === 0) return undefined;
  const unregistered = found.unregistered.filter((entry) => entry.container === container.name);
  return { ...found, rows, registrations, unregistered, otherServices: [] };
}

/** Also warns about the containers that have neither a record nor a row. */
async function listRows(
  listing: RegistryListing,
  query: RegistryQuery,
  { session, isAll, local, warn }: ListingContext,
): Promise<Rows> {
  const found = await listServiceRows(session, listing, { ...query, isAll }, local);
  if (isAll && found.search === 'none')
    warn('The containers without a record cannot be determined, so they are not listed');
  const isSelective = isAll || query.service !== undefined;
  const describe = isSelective ? describeUnregistered : summarizeUnregistered;
  for (const warning of describe(found.unlisted)) warn(warning);
  return found;
}

async function listServices(session: ZooKeeperSession, root: string): Promise<string[]> {
  const { instances } = await readRegistry(session, { root });
  return [...new Set(instances.map(({ service }) => service))];
}
