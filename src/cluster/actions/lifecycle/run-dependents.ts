/** Labels, finds and replaces the containers and balancers that zkd creates for the ensemble of a `cluster run`. */
import type { ActionContext } from '../../../action-context.js';
import { isUp, type ContainerSummary, type Engine, type Labels } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { compare } from '../../../runtime/compare.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { LABEL, networkName } from '../../model/names.js';
import { hasOwnLabel, selectWithOwnLabel } from '../../observe/app-containers.js';
import { DEPENDENT_LABEL } from '../../model/owner-labels.js';

/** Returns the name of the temporary ensemble for which a container or a volume was created. */
export const ensembleNameOf = (labels: Labels): string | undefined =>
  /^([^/]+)\/[^/]+$/.exec(labels[DEPENDENT_LABEL] ?? '')?.[1];

/** Returns the labels of a new container for this ensemble. There are none unless the ensemble is temporary. */
export async function readDependentLabels(engine: Engine, name: string | undefined): Promise<Labels> {
  if (name === undefined) return {};
  const [member] = await engine.listContainers({ [LABEL.cluster]: name, [LABEL.run]: true });
  return member ? { [DEPENDENT_LABEL]: `${name}/${member.labels[LABEL.ensemble]}` } : {};
}

/**
 * Finds the containers that were created for a temporary ensemble of this name. The ensemble's id is ignored, because a
 * later run with the same name starts the containers that an earlier release has left.
 */
export async function findDependents(name: string, engine: Engine): Promise<ContainerSummary[]> {
  const labelled = await engine.listContainers({ [DEPENDENT_LABEL]: true });
  const candidates = labelled.filter(({ labels }) => ensembleNameOf(labels) === name);
  const dependents = await selectWithOwnLabel(engine, candidates, DEPENDENT_LABEL);
  return dependents.sort((a, b) => compare(a.name, b.name));
}

/** Finds the dependents that end with the ensemble. Something else may use one that has another network. */
export async function findRemovableDependents(name: string, engine: Engine): Promise<ContainerSummary[]> {
  const hasOtherNetwork = ({ networks, networkMode }: ContainerSummary): boolean =>
    networkMode === 'host' || networks.some((network) => network.name !== networkName(name));
  return (await findDependents(name, engine)).filter((container) => !hasOtherNetwork(container));
}

/**
 * Returns whether a container is stopped, and was created for a temporary ensemble that is gone. `newLabels` are the
 * result of {@link readDependentLabels} for its replacement. Any other ensemble with the old name may be using the
 * container, because containers belong to an ensemble by name.
 */
export async function isLeftBehind(
  engine: Engine,
  container: ContainerSummary,
  newLabels: Labels = {},
): Promise<boolean> {
  const name = ensembleNameOf(container.labels);
  if (name === undefined || isUp(container)) return false;
  if (!(await hasOwnLabel(engine, container, DEPENDENT_LABEL))) return false;
  if (name === ensembleNameOf(newLabels)) return container.labels[DEPENDENT_LABEL] !== newLabels[DEPENDENT_LABEL];
  const labels = { [LABEL.cluster]: name };
  const resources = await Promise.all([engine.listContainers(labels), engine.listVolumes({ labels })]);
  return resources.flat().length === 0;
}

/** Returns the line of a plan for {@link removeLeftBehind}. */
export const describeLeftBehind = ({ name, labels }: ContainerSummary): string =>
  `remove container ${name} (left behind by ensemble "${ensembleNameOf(labels)}")`;

/** Removes such a container, and keeps its volumes. Rejects if it has been started in the meantime. */
export async function removeLeftBehind(
  { id, name, labels }: ContainerSummary,
  { engine, observer }: Pick<ActionContext, 'engine' | 'observer'>,
): Promise<void> {
  observer.warn(`Replacing container "${name}", which the temporary ensemble "${ensembleNameOf(labels)}" left behind`);
  await engine
    .removeContainer(id)
    .catch(ignoreError('Another process has removed it', { only: (error) => hasReason(error, 'no-such-container') }));
}
