/** Which ensembles can have faults, and which cut is in force. */
import type { Engine } from '../../engine/index.js';
import { readCut, type Cut } from '../model/fault.js';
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

export const activeCut = ({ cuts = [] }: ObservedEnsemble): Cut | undefined =>
  readCut(cuts.find(({ state }) => state === 'running')?.labels ?? {});
