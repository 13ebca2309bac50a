/** Checks whether an ensemble supports fault injection, and finds its active network partition. */
import type { Engine } from '../../engine/index.js';
import { readPartition, type Partition } from '../model/fault.js';
import type { EnsembleRecord } from '../model/record.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from './observe.js';
import { topologyOf } from '../topology/topology-of.js';

export type LocalEnsemble = ObservedEnsemble & { readonly record: EnsembleRecord };

export async function observeForFault(engine: Engine, name: string): Promise<LocalEnsemble> {
  const observed = await observe(engine, name);
  const { record } = observed;
  if (!record) throw noSuchEnsemble(name);
  topologyOf(record.settings).assertSupportsFaults(name);
  return { ...observed, record };
}

export const activePartition = ({ partitionContainers = [] }: ObservedEnsemble): Partition | undefined =>
  readPartition(partitionContainers.find(({ state }) => state === 'running')?.labels ?? {});
