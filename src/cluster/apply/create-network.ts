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
  /** The id is added here. */
  readonly created: { readonly networks: string[] };
}

/**
 * Engines allow two networks with the same name, and then every attempt to connect fails as ambiguous. So create the
 * network, list all of that name, and remove the new one unless it is the oldest.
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
