/** Points to `zkd compose up` for the containers that a rollout or `containers rm` leaves to compose. */
import { composeServiceOf, zkdComposeUp, type ContainerSummary, type Engine } from '../../engine/index.js';
import { advice, uniqueSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import { inspectAll } from '../../servers/access/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { belongsElsewhere, listRegistrations, viewEngine, type Scope } from '../registry/index.js';
import { compareNearbyServers } from './removal-leftovers.js';

interface AdviceContext extends Scope {
  readonly engine: Engine;
  readonly session: ZooKeeperSession | undefined;
}

/** A suggested command gets the current target, so only the projects that are known to use it are named. */
export async function adviseOnCompose(
  containers: readonly ContainerSummary[],
  intent: 'update' | 'remove',
  context: AdviceContext,
): Promise<Suggestion[]> {
  const composed = containers.filter(({ labels }) => composeServiceOf(labels));
  if (composed.length === 0) return [];
  const own = await selectOwn(composed, context);
  const services = own.flatMap(({ labels }) => composeServiceOf(labels) ?? []);
  const suggestions = services.map((found) => {
    const subject = `service "${found.service}" of compose project "${found.project}"`;
    const up = zkdComposeUp(found);
    return intent === 'update'
      ? advice`To update ${subject}, change its file or its image, and run: ${up}`
      : advice`To remove ${subject}, delete it from its file, and run: ${up.mapCommands(withOrphanRemoval)}`;
  });
  return uniqueSuggestions(suggestions);
}

/** A record is weaker evidence than the network, because an agent also registers containers that it cannot place. */
async function selectOwn(containers: readonly ContainerSummary[], context: AdviceContext): Promise<ContainerSummary[]> {
  const { engine, session, root } = context;
  const view = await viewEngine(engine);
  const listing = session && (await listRegistrations(session, { root }, Promise.resolve(view)));
  const registeredIds = new Set(listing?.registrations.map(({ container }) => container?.id));
  const own: ContainerSummary[] = [];
  for (const container of await inspectAll(engine, containers)) {
    if (belongsElsewhere(container, context)) continue;
    const ownership = await compareNearbyServers(container, view.containers, engine, context);
    if (ownership === 'own' || (ownership === 'unknown' && registeredIds.has(container.id))) own.push(container);
  }
  return own;
}

const withOrphanRemoval = (command: readonly string[]): string[] => [...command, '--remove-orphans'];
