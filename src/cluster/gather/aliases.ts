/** Reads the names of the other containers on an ensemble's network. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { hasAlias } from '../model/alias.js';
import { LABEL } from '../model/names.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { OperationPlan } from '../plan/operations.js';
import { evaluateAliases } from '../plan/plan-alias.js';
import type { ActionContext } from '../../action-context.js';

const MAX_CONCURRENT_INSPECTIONS = 8;

/**
 * Checks that no other container on the network has the same name as an alias, because clients could then reach that
 * container instead of the ensemble. Rejects with `conflict` if the plan would cause such a conflict. If the conflict
 * already exists, only warns, so that the ensemble can still be repaired.
 */
export async function checkAliasConflicts(
  plan: OperationPlan,
  observed: ObservedEnsemble,
  { engine, observer }: Pick<ActionContext, 'engine' | 'observer'>,
): Promise<void> {
  const { record, network } = plan;
  if (!hasAlias(record.settings)) return;
  const neighbours = await listNeighbours(engine, record.cluster, network);
  for (const warning of evaluateAliases(plan, observed, neighbours)) observer.warn(warning);
}

/** Lists the containers on the network that do not belong to the ensemble. Stopped ones count: they may start again. */
async function listNeighbours(engine: Engine, cluster: string, network: string): Promise<ContainerDetails[]> {
  const containers = await engine.listContainers({});
  const others = containers.filter(
    ({ labels, networks }) => labels[LABEL.cluster] !== cluster && networks.some(({ name }) => name === network),
  );
  const pool = new WorkPool(MAX_CONCURRENT_INSPECTIONS);
  const inspected = await Promise.all(others.map(({ id }) => pool.run(() => engine.findContainer(id))));
  return inspected.filter((container) => container !== undefined);
}
