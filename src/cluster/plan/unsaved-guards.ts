/** Rejects changes that would end a server whose data is only in its memory. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { nameMembers } from '../model/members.js';
import { checkProgress } from '../health/checks/check-progress.js';
import type { EnsembleView } from '../health/view.js';
import type { Preparation } from './preparation.js';
import type { UpPlan } from './stages.js';

const onlyInMemory = (name: string, ids: readonly number[], suggestions: readonly Suggestion[]): ZkdError =>
  new ZkdError('refused', `The data of ${nameMembers(ids)} of ensemble "${name}" is only in memory`, {
    suggestions,
    details: { cluster: name, unsaved: ids },
  });

/** If data is saved only at the end of `up`, as without a quorum, no member may be replaced before. */
export function refuseUnsavedRoll(name: string, { running, unsaved = [], removals }: Preparation, plan: UpPlan): void {
  const handled = [...unsaved, ...removals].map(({ id }) => id);
  const ids = (running?.unsaved ?? []).map(({ id }) => id).filter((id) => !handled.includes(id));
  const [{ plan: first }] = plan.stages;
  const isReplacing = first.operations.some((operation) => 'position' in operation) || plan.stages.length > 1;
  if (ids.length === 0 || !isReplacing) return;
  throw onlyInMemory(name, ids, [
    'Start the other members, and save the data first:',
    cmd`zkd cluster start ${name}`,
    cmd`zkd cluster up ${name}`,
  ]);
}

/** A rescue restarts the members that are left. */
export async function refuseUnsavedRescue(engine: Engine, view: EnsembleView): Promise<void> {
  const { name } = view.observed;
  const ids = (await checkProgress(engine, view)).unsaved.map(({ id }) => id);
  if (ids.length === 0) return;
  throw onlyInMemory(name, ids, [
    'This passes it on without a restart:',
    cmd`zkd cluster up ${name} --accept-data-loss`,
  ]);
}
