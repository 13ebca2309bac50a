/** The feeds for service instances, their load balancers, and delivered configuration. */
import { describeEmptyRegistry } from '../../cli/render/services/empty-registry.js';
import { listContainers, needsAgent } from '../../cli/shared/container-listing.js';
import { listBalancers } from '../../services/balancer/index.js';
import { rootFlags, viewEngine, type LocalLookups } from '../../services/registry/index.js';
import type { UiContext } from '../context.js';
import { pollOnTreeChange, poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readDeliveries, readVisibleListing, withCells } from './service-secrets.js';
import { StoppedContainers } from './stopped-containers.js';

async function readInstances(service: string | undefined, stopped: StoppedContainers, context: FeedContext) {
  const { registry: root, managedCluster, isProtected, identify, renderSuggestions } = context;
  const lookup = await context.openLookup();
  const { session, queryEngine, warn } = lookup;
  const query = { root, service };
  const viewing = queryEngine(viewEngine);
  const search: LocalLookups['search'] = (work) =>
    queryEngine(async (engine) => {
      const containers = (await viewing)?.containers ?? [];
      return work(stopped.remember(engine, containers), await identify(engine));
    });
  const listing = await listContainers(query, {
    session,
    isAll: true,
    namesOtherServices: true,
    view: viewing,
    local: { search, findCluster: async () => managedCluster?.name },
    read: (selected, view) => readVisibleListing(lookup, selected, view, context),
    findOwnName: async (name) => name,
    warn,
  });
  if ((await viewing) === undefined) warn('The state of the containers is unknown');
  const empty = listing.rows.length === 0 ? describeEmptyRegistry(listing, query, []) : undefined;
  const suggestsAgent = needsAgent(listing) || (empty?.next !== undefined && !isProtected);
  return {
    rows: await Promise.all(listing.rows.map((row) => withCells(row, session, context))),
    explanation: empty?.explanation ?? null,
    suggestions: suggestsAgent && listing.startAgent ? renderSuggestions([listing.startAgent]) : [],
  };
}

/** The argument is the selected service, or empty for all services. */
export const instancesFeed = {
  command(service: string, { registry }: UiContext) {
    const rootFlag = rootFlags(registry);
    return cmd`zkd containers ls ${service === '' ? [] : [service]} --all ${rootFlag}`;
  },
  follow(service: string, context: FeedContext) {
    const stopped = new StoppedContainers();
    const read = () => readInstances(service === '' ? undefined : service, stopped, context);
    return pollOnTreeChange(context.registry, read, context);
  },
};

export const balancersFeed = {
  command: () => cmd`zkd lb ls`,
  follow(_: string, { engine, inspectorOptions, signal, onSlowRead }: FeedContext) {
    const read = async () => listBalancers(await engine(), ({ message }) => inspectorOptions.warn(message));
    return poll(read, { signal, onSlowRead, intervalMs: 2000 });
  },
};

export const deliveriesFeed = {
  command: () => cmd`zkd config status`,
  follow(_: string, { openLookup, showsSecrets, signal, onSlowRead }: FeedContext) {
    const read = async () => {
      const { session, queryEngine, warn } = await openLookup();
      const localEngine = await queryEngine(async (engine) => ({ engine, view: await viewEngine(engine) }));
      const { targets, denied, newer } = await readDeliveries(session, localEngine, { showsSecrets, signal });
      for (const message of newer) warn(message);
      for (const target of denied) warn(`No permission to read the record of "${target}"`);
      return targets;
    };
    return poll(read, { signal, onSlowRead, intervalMs: 2000 });
  },
};
