/** The feeds for service instances, their load balancers, and delivered configuration. */
import { describeEmptyRegistry } from '../../cli/render/services/empty-registry.js';
import { listContainers, needsAgent } from '../../cli/shared/container-listing.js';
import { listBalancers } from '../../services/balancer/index.js';
import { DEFAULT_ROOT, startAgentCommand, viewEngine } from '../../services/registry/index.js';
import type { UiContext } from '../context.js';
import { pollOnTreeChange, poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readDeliveries, readVisibleListing, withCells } from './service-secrets.js';

async function readInstances(service: string | undefined, context: FeedContext) {
  const { registry: root, managedCluster, isProtected, identify, renderSuggestions } = context;
  const lookup = await context.openLookup();
  const { session, queryEngine, warn } = lookup;
  const query = { root, service };
  const listing = await listContainers(query, {
    session,
    isAll: true,
    namesOtherServices: true,
    view: queryEngine(viewEngine),
    local: {
      search: (work) => queryEngine(async (engine) => work(engine, await identify(engine))),
      findCluster: async () => managedCluster?.name,
    },
    read: (selected, view) => readVisibleListing(lookup, selected, view, context),
    findOwnName: async (name) => name,
    warn,
  });
  const empty = listing.rows.length === 0 ? describeEmptyRegistry(listing, query, []) : undefined;
  const suggestsAgent = needsAgent(listing) || (empty?.next !== undefined && !isProtected);
  return {
    rows: await Promise.all(listing.rows.map((row) => withCells(row, session, context))),
    explanation: empty?.explanation ?? null,
    // The flags of `zkd ui` do not select the root for another command.
    suggestions: suggestsAgent ? renderSuggestions([startAgentCommand(listing.filter, { root })]) : [],
  };
}

/** The argument is the selected service, or empty for all services. */
export const instancesFeed = {
  command(service: string, { registry }: UiContext) {
    const rootFlag = registry === DEFAULT_ROOT ? [] : ['--root', registry];
    return cmd`zkd containers ls ${service === '' ? [] : [service]} --all ${rootFlag}`;
  },
  follow: (service: string, context: FeedContext) =>
    pollOnTreeChange(context.registry, () => readInstances(service === '' ? undefined : service, context), context),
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
