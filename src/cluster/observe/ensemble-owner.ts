/** Finds out whether an ensemble belongs to a compose project. */
import type { Engine } from '../../engine/index.js';
import { observe } from './observe.js';

export interface EnsembleOwner {
  /** Undefined for an ensemble that no project has created. */
  readonly project: string | undefined;
  readonly hasRunningMembers: boolean;
}

/** Returns undefined if the ensemble has neither members nor data. */
export async function findEnsembleOwner(engine: Engine, name: string): Promise<EnsembleOwner | undefined> {
  const { record, members } = await observe(engine, name);
  const hasRunningMembers = members.values().some(({ container }) => container.state === 'running');
  return record && { project: record.project?.name, hasRunningMembers };
}
