/** Suggests how to continue when no voting member has usable data. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { containerName, DATA_KINDS, volumeTarget } from '../../model/names.js';
import { isUnloadable, findLostMembers } from '../checks/diagnose.js';
import { isVoter } from '../member-view.js';
import { suggestLossRecovery } from '../problems/progress-problems.js';
import type { EnsembleView } from '../view.js';
import { topologyOf } from '../../topology/topology-of.js';

/** The longest ensemble name that is still valid with the suffix `-copy`. */
const MAX_BASE_NAME_LENGTH = 27;

/** Suggests a rescue if an observer may still have the data, and a restore otherwise. */
export function suggestLastResort(view: EnsembleView): Suggestion[] {
  const lostIds = findLostMembers(view);
  const hasObserver = view.members.some((member) => !isVoter(member) && !member.change && !lostIds.includes(member.id));
  if (hasObserver) return [cmd`zkd cluster rescue ${view.observed.name}`];
  return view.members.some(isUnloadable) ? suggestRestore(view) : suggestLossRecovery(view.observed.name);
}

/** Suggests a restore from a backup, or from the intact part of files that a server cannot load. */
export function suggestRestore({ observed: { name, record }, members }: EnsembleView): Suggestion[] {
  const fromBackup = cmd`zkd cluster restore FILE ${name} --replace --accept-data-loss`;
  const damaged = members.find(isUnloadable);
  if (!damaged || !topologyOf(record?.settings).hasFileAccess) return [fromBackup];
  const container = containerName(name, damaged.id);
  const sourceFlags = DATA_KINDS.flatMap((kind) => ['--from-container', `${container}:${volumeTarget(kind)}`]);
  // The intact part of the data is first loaded into a second ensemble, so that the damaged files are removed only
  // after that ensemble is running.
  const copy = `${name.slice(0, MAX_BASE_NAME_LENGTH)}-copy`;
  const restoreCopy = cmd`zkd cluster restore ${copy} ${sourceFlags} --size 1 --image ${record?.image.used ?? ''} --accept-data-loss`;
  const copyBack = cmd`zkd cluster restore ${name} --from-cluster ${copy} --replace --accept-data-loss`;
  return [
    fromBackup,
    advice`Without a backup, load the intact data into a second ensemble: ${restoreCopy}`,
    advice`Check its data, then: ${copyBack}`,
  ];
}
