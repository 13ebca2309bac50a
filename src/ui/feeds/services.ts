/** Instances, their balancers, and delivered configuration. */
import { listBalancers } from '../../balancer/index.js';
import { noteOf } from '../../cli/render/registration.js';
import { readDeliveryStatus } from '../../configuration/index.js';
import { DEFAULT_ROOT, listRegistrations, viewEngine } from '../../registry/index.js';
import type { Ground } from '../ground.js';
import { onTreeChange, repeat, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';

export const instances = {
  command: (_: string, { registry }: Ground) =>
    cmd`zkd containers ls ${registry === DEFAULT_ROOT ? [] : ['--root', registry]}`,
  follow: (_: string, context: FeedContext) =>
    onTreeChange(
      context.registry,
      async () => {
        const { session, queryEngine, warn } = await context.inquire();
        const { registrations, denied, warnings } = await listRegistrations(
          session,
          { root: context.registry },
          queryEngine(viewEngine),
        );
        for (const text of [...warnings, ...denied.map((path) => `no permission to read "${path}"`)]) warn(text);
        return registrations.map((one) => ({ ...one, note: noteOf(one) }));
      },
      context,
    ),
};

export const balancers = {
  command: () => cmd`zkd lb ls`,
  follow: (_: string, { engine, insight, signal }: FeedContext) =>
    repeat(async () => listBalancers(await engine(), ({ message }) => insight.warn(message)), {
      signal,
      everyMs: 2000,
    }),
};

export const deliveries = {
  command: () => cmd`zkd config status`,
  follow: (_: string, { inquire, signal }: FeedContext) =>
    repeat(
      async () => {
        const { session, queryEngine, warn } = await inquire();
        const asked = await queryEngine(async (engine) => ({ engine, view: await viewEngine(engine) }));
        const { targets, denied, newer } = await readDeliveryStatus(session, asked, signal);
        for (const text of [...newer, ...denied.map((target) => `no permission to read the record of "${target}"`)])
          warn(text);
        return targets;
      },
      { signal, everyMs: 2000 },
    ),
};
