/** Reads the names of the other containers on an ensemble's network. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { hasAlias } from '../model/alias.js';
import { LABEL } from '../model/names.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { OperationPlan } from '../plan/operations.js';
import { dnsNamesOf, isAliasInUse } from '../plan/plan-alias.js';

const MAX_CONCURRENT_INSPECTIONS = 8;

/**
 * Checks that no other container on the network has the name of an alias, because clients would reach either of them.
 * Rejects with `conflict` if the plan would cause that. Only warns if it is the case already, so that the ensemble can
 * still be repaired.
 */
export async function checkAliasConflicts(
  { record, network }: OperationPlan,
  observed: ObservedEnsemble,
  { engine, observer }: { readonly engine: Engine; readonly observer: StepObserver },
): Promise<void> {
  if (!hasAlias(record.settings)) return;
  const neighbours = await listNeighbours(engine, record.cluster, network);
  for (const alias of record.settings.alias) {
    const other = neighbours.find((container) => dnsNamesOf(container, network).includes(alias));
    if (!other) continue;
    const message = `"${alias}" on network "${network}" is also a name of container "${other.name}", so clients would reach either that container or ensemble "${record.cluster}"`;
    if (isAliasInUse(alias, observed)) {
      observer.warn(`the alias ${message}`);
      continue;
    }
    throw new ZkdError('conflict', `The alias ${message}`, {
      suggestions: ['Choose another --alias, or remove that container from the network'],
      details: { cluster: record.cluster, alias, container: other.name, network },
    });
  }
}

/** Lists the containers on the network that do not belong to the ensemble. Stopped ones count: they may start again. */
async function listNeighbours(engine: Engine, cluster: string, network: string): Promise<ContainerDetails[]> {
  const containers = await engine.listContainers({});
  const others = containers.filter(
    ({ labels, networks }) => labels[LABEL.cluster] !== cluster && networks.some(({ name }) => name === network),
  );
  const pool = new WorkPool(MAX_CONCURRENT_INSPECTIONS);
  const inspected = await Promise.all(others.map(({ id }) => pool.take(() => engine.findContainer(id))));
  return inspected.filter((container) => container !== undefined);
}
