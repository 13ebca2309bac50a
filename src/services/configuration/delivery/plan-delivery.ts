/** Plans a single delivery: finds the targets, and creates the file with its current content. */
import type { Engine } from '../../../engine/index.js';
import { listRegistrations, viewEngine, type RegistryIdentity } from '../../registry/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { DeliveryOutcome, DeliveryRequest, DeliveryRules } from './container-update.js';
import { renderContent, sourcesRequestOf, type SourceRoots, type DeliverySource } from './delivery-source.js';
import {
  findInstances,
  findNamedContainers,
  listSkipped,
  type FoundTargets,
  type SkippedContainer,
  type TargetSelector,
} from './delivery-targets.js';
import { hasSecrets } from '../store/secrets.js';
import { readSources } from '../templates/sources.js';
import { findCandidates, type LocalEngine } from './running-instances.js';

export interface DeliverySpec extends DeliveryRules {
  readonly selector: TargetSelector;
  readonly roots: SourceRoots;
  readonly source: DeliverySource;
  /** Returns the ZooKeeper of the latest session. A service's containers that belong to another one are skipped. */
  readonly identify?: () => Promise<RegistryIdentity>;
  /** Called with the skipped containers each time that the service's instances are listed. */
  readonly onSkip?: (skipped: readonly SkippedContainer[]) => void;
}

export interface DeliveryContext {
  readonly signal: AbortSignal;
  /** Called for each container when it is done. */
  readonly onContainer: (outcome: DeliveryOutcome) => void;
  /** Whether missing targets are only reported, because they may appear later. */
  readonly allowsMissing: boolean;
  /** Called for instances of the service that are not running containers of this engine. */
  readonly onMissing: (error: Error) => void;
}

/**
 * Returns the request for `deliver`, and changes nothing. Rejects if a named container does not exist (`not-found`) or
 * is not running (`conflict`), if the service has no instance on this engine (`not-found`), or if the file cannot be
 * rendered.
 */
export async function planDelivery(
  session: ZooKeeperSession,
  engine: Engine,
  { selector, identify, ...request }: DeliverySpec,
  { allowsMissing, onMissing, ...context }: DeliveryContext,
): Promise<DeliveryRequest> {
  const view = await viewEngine(engine);
  const identity = await identify?.();
  const { targets, missing } = await findTargets(session, request, selector, { engine, view, identity });
  const isMissingFatal = !allowsMissing && (selector.kind === 'named' || targets.length === 0);
  if (missing[0] && isMissingFatal) throw missing[0];
  for (const error of missing) onMissing(error);
  const sources = await readSources(session, sourcesRequestOf(request.source, request.roots), context.signal);
  const content = await renderContent(request.source, sources, context.signal);
  const isSecret = await hasSecrets(session, sources.configuration);
  return { ...request, ...context, engine: view.engine, targets, includesExited: true, content, isSecret };
}

async function findTargets(
  session: ZooKeeperSession,
  { roots, onSkip }: Pick<DeliverySpec, 'roots' | 'onSkip'>,
  selector: TargetSelector,
  local: LocalEngine,
): Promise<FoundTargets> {
  const { view } = local;
  if (selector.kind === 'named') return findNamedContainers(selector.targets, view);
  const query = { root: roots.registry, service: selector.service };
  const { registrations } = await listRegistrations(session, query, Promise.resolve(view));
  const states = ['running', 'restarting', 'exited'] as const;
  const { candidates, skipped } = await findCandidates(session, { ...query, registrations, states }, local);
  onSkip?.(listSkipped(skipped, view));
  return findInstances(selector, registrations, view, candidates, skipped);
}
