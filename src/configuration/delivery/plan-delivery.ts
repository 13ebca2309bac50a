/** Plans a single delivery: finds the targets, and creates the file with its current content. */
import type { Engine } from '../../engine/index.js';
import { listRegistrations, viewEngine, type EngineView } from '../../registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { DeliveryOutcome, DeliveryRequest, DeliveryRules } from './deliver.js';
import { makeContent, sourcesFor, type SourceRoots, type DeliverySource } from './delivery-source.js';
import { findInstances, findNamed, type FoundTargets, type WantedTargets } from './delivery-targets.js';
import { hasSecrets } from '../store/secrets.js';
import { readSources } from '../templates/sources.js';
import { findCandidates } from './living-instances.js';

export interface WantedDelivery extends DeliveryRules {
  readonly wanted: WantedTargets;
  readonly roots: SourceRoots;
  readonly source: DeliverySource;
}

export interface DeliveryContext {
  readonly signal: AbortSignal;
  /** Called for each container when it is done. */
  readonly onContainer: (outcome: DeliveryOutcome) => void;
  /** Whether missing targets are only reported, because they may appear later. */
  readonly allowsMissing: boolean;
  /** Called for instances of the service that are not running containers of this engine. */
  readonly onMissing: (why: Error) => void;
}

/**
 * Returns the request for `deliver`, and changes nothing. Rejects if a named container does not exist (`not-found`) or
 * does not run (`conflict`), if the service has no instance on this engine (`not-found`), or if the file cannot be
 * created.
 */
export async function planDelivery(
  session: ZooKeeperSession,
  engine: Engine,
  { wanted, ...request }: WantedDelivery,
  { allowsMissing, onMissing, ...context }: DeliveryContext,
): Promise<DeliveryRequest> {
  const view = await viewEngine(engine);
  const { targets, missing } = await findTargets(session, request.roots, wanted, view);
  if (missing[0] && !allowsMissing && (wanted.kind === 'named' || targets.length === 0)) throw missing[0];
  for (const why of missing) onMissing(why);
  const sources = await readSources(session, sourcesFor(request.source, request.roots), context.signal);
  const content = await makeContent(request.source, sources, context.signal);
  const isSecret = await hasSecrets(session, sources.configuration);
  return { ...request, ...context, engine: view.engine, targets, content, isSecret };
}

async function findTargets(
  session: ZooKeeperSession,
  { registry: root }: SourceRoots,
  wanted: WantedTargets,
  view: EngineView,
): Promise<FoundTargets> {
  if (wanted.kind === 'named') return findNamed(wanted.targets, view);
  const { registrations } = await listRegistrations(session, { root, service: wanted.service }, Promise.resolve(view));
  return findInstances(wanted, registrations, view, await findCandidates(session, root, wanted.service, view));
}
