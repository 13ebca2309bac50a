/** Selects the replicas that a rollout may replace, and that `containers rm` may remove. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  CONNECT_VARIABLE,
  listRegistrations,
  ownershipOf,
  readOwner,
  viewEngine,
  type Scope,
} from '../registry/index.js';
import { selectReplicas, type ReplicaSelection } from '../registry/replicas/index.js';
import { adviseOnCompose } from './compose-advice.js';
import type { DeploymentContext } from './context.js';
import { describeOtherReplicas } from './describe-skipped.js';
import { describeMissingService } from './missing-service.js';

export interface EngineScope extends Scope {
  readonly engine: Engine;
}

interface RolloutReplicas {
  readonly own: readonly ContainerDetails[];
  /** Why each of the other containers that `containers run` has created for the service is left alone. */
  readonly skipped: readonly string[];
}

/** Selects by the labels alone, so it needs no ZooKeeper. */
export function selectCreated(name: string, scope: EngineScope, { isService = true } = {}): Promise<ReplicaSelection> {
  const { engine, root } = scope;
  return selectReplicas(name, { engine, root, identity: scope }, { isCreatedOnly: true, isService });
}

/** Returns the containers that `containers run` has created for an owner that zkd cannot compare with the scope. */
export const listUndecided = ({ others }: ReplicaSelection): ContainerDetails[] =>
  others.flatMap(({ container, standing, isCreatedByZkd }) =>
    isCreatedByZkd && standing === 'unknown' ? container : [],
  );

/**
 * Returns the replicas for a rollout. Rejects with `not-found` if there are none, and with `refused` if they may belong
 * to different ensembles.
 */
export async function requireCreatedReplicas(service: string, context: DeploymentContext): Promise<RolloutReplicas> {
  const selection = await selectCreated(service, context);
  const created = selection.replicas.map(({ container }) => container);
  // Beside a replica whose labels name this registry, only a missing root leaves room for a doubt.
  const mayBeOwn = (container: ContainerDetails): boolean =>
    created.length === 0 || ownershipOf(readOwner(container).servers, context) === 'own';
  const registered = await selectRegistered(service, listUndecided(selection).filter(mayBeOwn), context);
  const own = [...created, ...registered];
  const others = selection.others.filter(({ container }) => !registered.includes(container));
  const skipped = describeOtherReplicas(others, own.length > 0, context);
  if (own.length > 0) return { own, skipped };
  const message = await describeMissingService(service, context.engine);
  const remedies = await adviseOnCompose(await listExternal(service, context), 'update', context);
  throw new ZkdError('not-found', [message, ...skipped.map((line) => `  ${line}`)].join('\n'), {
    suggestions: [...remedies, cmd`zkd containers ls`],
    details: { service },
  });
}

/** Lists the containers that a name means, and that `containers run` has not created. */
async function listExternal(name: string, scope: EngineScope): Promise<ContainerDetails[]> {
  const { replicas, others } = await selectCreated(name, scope, { isService: false });
  return [...replicas, ...others].flatMap(({ container, isCreatedByZkd }) => (isCreatedByZkd ? [] : container));
}

/**
 * Selects the candidates that use the same connection string as a registered container. This is the fallback if the
 * labels are inconclusive, because an ensemble can have several addresses. A record is weaker evidence,
 * because an agent also registers containers whose ensemble it cannot determine.
 */
async function selectRegistered(
  service: string,
  candidates: readonly ContainerDetails[],
  { engine, session, root }: DeploymentContext,
): Promise<ContainerDetails[]> {
  if (candidates.length === 0) return [];
  const { registrations } = await listRegistrations(session, { root, service }, viewEngine(engine));
  const registered = candidates.filter(({ id }) => registrations.some(({ container }) => container?.id === id));
  const connections = [...new Set(registered.map(({ env }) => env[CONNECT_VARIABLE]))];
  if (connections.length <= 1) return candidates.filter(({ env }) => connections.includes(env[CONNECT_VARIABLE]));
  throw new ZkdError('refused', `The containers of service "${service}" may belong to different ensembles`, {
    suggestions: ['Use --connect with one of the addresses that were passed to "containers run"'],
    details: { service, connections },
  });
}
