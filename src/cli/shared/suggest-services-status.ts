/** Points from the doctor's "Healthy" to the status of the services, which the doctor does not check. */
import { memberClusterOf } from '../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { belongsElsewhere, labelledService, readOwner } from '../../services/registry/index.js';

/** Returns no advice unless the labels show a replica or a balancer of the ensemble. */
export async function suggestServicesStatus(cluster: string, engine: Engine): Promise<Advice[]> {
  const containers = await engine
    .listContainers({})
    .catch(ignoreError('The report is valid without this hint', { fallback: [] }));
  const network = containers.find(({ labels }) => memberClusterOf(labels) === cluster)?.networkMode;
  const isService = (container: ContainerSummary): boolean => {
    const { cluster: owner, servers } = readOwner(container);
    const isBalancer = owner === undefined && servers.cluster === cluster;
    if (labelledService(container.labels) === undefined) return isBalancer;
    return (
      servers.cluster === cluster || (container.networkMode === network && !belongsElsewhere(container, { cluster }))
    );
  };
  if (!containers.some(isService)) return [];
  return [advice`The doctor does not check services. To check them: ${cmd`zkd cluster status --services`}`];
}
