/** Decides whether a balancer gets its default name, or that name with the ensemble's name in front. */
import { isLeftBehind } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { awaitNameHolder, balancerNameOf, locateServers, ownershipOf } from '../registry/index.js';
import { fallbackNameOf, successorName } from './model/names.js';
import { identityOf } from './model/settings.js';
import { findBalancers, type Balancer } from './observe.js';
import type { ResolvedRequest } from './resolve-request.js';
import type { UpContext } from './up-request.js';

/** Calls `work` with the name of the balancer. If another ensemble takes that name first, it chooses once more. */
export async function withChosenName<Result>(
  request: ResolvedRequest,
  context: Pick<UpContext, 'engine' | 'signal'>,
  work: (name: string) => Promise<Result>,
): Promise<Result> {
  const { cluster } = request.registry;
  if (request.name !== undefined || cluster === null) return work(request.name ?? balancerNameOf(request.service));
  const name = await chooseName(request, cluster, context.engine);
  try {
    return await work(name);
  } catch (error) {
    if (!hasReason(error, 'name-taken')) throw error;
    const holder = await awaitNameHolder(name, context);
    const next = await chooseName(request, cluster, context.engine);
    if (holder && next === name) throw error;
    return work(next);
  }
}

/** The ensemble's existing balancer keeps its name, even if the default name has become free. */
async function chooseName(request: ResolvedRequest, cluster: string, engine: Engine): Promise<string> {
  const defaultName = balancerNameOf(request.service);
  const fallback = fallbackNameOf(cluster, request.service);
  const balancers = await findBalancers(engine);
  const findHolder = (name: string): Balancer | undefined =>
    balancers.find((balancer) => balancer.name === name || balancer.name === successorName(name));
  if (findHolder(fallback)?.creation.registry.cluster === cluster) return fallback;
  const holder = findHolder(defaultName);
  if (!holder) return defaultName;
  // Clients on a shared network could reach either balancer by the default name.
  if (holder.creation.network === (request.explicit.network ?? request.network)) return defaultName;
  const owner = await locateServers(engine, identityOf(holder.creation.registry));
  if (ownershipOf(owner, { cluster }) !== 'other') return defaultName;
  return (await isLeftBehind(engine, holder.container, request.dependentLabels)) ? defaultName : fallback;
}
