/** The feeds for service instances, their load balancers, and delivered configuration. */
import { listBalancers } from '../../services/balancer/index.js';
import { DEFAULT_ROOT, listRegistrations, viewEngine } from '../../services/registry/index.js';
import type { UiContext } from '../context.js';
import { pollOnTreeChange, poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readDeliveries, withCells } from './service-secrets.js';
import { UnregisteredWarnings } from './unregistered.js';

export const instancesFeed = {
  command: (_: string, { registry }: UiContext) =>
    cmd`zkd containers ls ${registry === DEFAULT_ROOT ? [] : ['--root', registry]}`,
  follow(_: string, context: FeedContext) {
    const root = context.registry;
    const unregistered = new UnregisteredWarnings(context);
    const read = async () => {
      const lookup = await context.openLookup();
      const { session, queryEngine, warn } = lookup;
      const viewing = queryEngine(viewEngine);
      const { registrations, denied, warnings } = await listRegistrations(session, { root }, viewing);
      for (const warning of warnings) warn(warning);
      for (const path of denied) warn(`No permission to read "${path}"`);
      const view = await viewing;
      // A container may have a record that cannot be read.
      if (view && denied.length === 0) await unregistered.warn({ view, registrations }, lookup);
      return Promise.all(registrations.map((registration) => withCells(registration, session, context)));
    };
    return pollOnTreeChange(root, read, context);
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
