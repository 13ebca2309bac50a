/** Creates the network of an ensemble. */
import type { Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { LABEL } from '../model/names.js';
import { networkLabels } from '../model/record.js';
import { byAge } from '../observe/observe.js';
import { placementOf } from '../placement/placement-of.js';
import type { OperationPlan } from '../plan/operations.js';
import { concurrentChangeError } from './name-reservation.js';

interface NetworkContext {
  readonly engine: Engine;
  readonly plan: OperationPlan;
  /** The list to which the id of the new network is added. */
  readonly created: { readonly networks: string[] };
}

/**
 * Creates the network, and removes it again if an older one has the same name. Docker before release 25 allows two
 * networks with the same name, and then rejects every attempt to connect as ambiguous.
 */
export async function createNetwork(name: string, { engine, plan, created }: NetworkContext): Promise<void> {
  const { subnet } = plan.record.settings;
  const placement = placementOf(engine, plan.record.settings);
  const spec = { name, labels: networkLabels(plan.record), ...(subnet === null ? {} : { subnet }) };
  const id = await placement.createNetwork(spec).catch((error: unknown) => {
    throw hasReason(error, 'name-taken') ? concurrentChangeError(plan.record.cluster, error) : error;
  });
  created.networks.push(id);
  const networks = await engine.listNetworks({ labels: { [LABEL.cluster]: plan.record.cluster } });
  const [oldest] = networks.toSorted(byAge);
  if (networks.length < 2 || oldest?.id === id) return;
  await engine.removeNetwork(id);
  created.networks.splice(created.networks.indexOf(id), 1);
}
