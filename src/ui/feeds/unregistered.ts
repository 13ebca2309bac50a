/** Warns about the containers that have no record, in the same cases as `containers ls`. */
import { describeMissingRecord } from '../../cli/render/unregistered.js';
import type { LookupContext } from '../../servers/sessions/index.js';
import { explainUnregistered, listEvidentlyUnregistered, type Listing } from '../../services/registry/index.js';
import type { UiContext } from '../context.js';

/** Only an empty list is worth a thorough search, which inspects the containers. */
export async function warnOfUnregistered(
  listing: Listing,
  { session, queryEngine, warn }: LookupContext,
  { registry: root, managedCluster, identify }: UiContext,
): Promise<void> {
  const searchThoroughly = () =>
    queryEngine(async (engine) => {
      const explanation = await explainUnregistered(session, engine, listing, { root, ...(await identify(engine)) });
      return explanation.unregistered.filter(({ skipped }) => !skipped);
    });
  const unregistered =
    listing.registrations.length === 0
      ? await searchThoroughly()
      : await listEvidentlyUnregistered(session, listing, { root, cluster: managedCluster?.name });
  for (const entry of unregistered ?? []) warn(describeMissingRecord(entry));
}
