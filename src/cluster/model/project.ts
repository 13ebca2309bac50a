/** Ties an ensemble to the compose project whose file describes it. Members never get compose's own labels. Pure. */
import { COMPOSE_LABEL, type ContainerSummary, type Labels } from '../../engine/index.js';
import { digest } from '../../runtime/digest.js';
import { isClusterName, LABEL, memberClusterOf, PROJECT_SCHEMA } from './names.js';

export interface EnsembleProject {
  readonly name: string;
  readonly folder: string;
}

const MAX_STEM_LENGTH = 25;
const DIGEST_LENGTH = 6;

/** Returns the name of a project's ensemble. A name that had to be adapted gets a digest, so that it stays unique. */
export function projectEnsembleName(project: string): string {
  if (isClusterName(project)) return project;
  const stem = project.replaceAll('_', '-').slice(0, MAX_STEM_LENGTH);
  return `${stem}-${digest(project).slice(0, DIGEST_LENGTH)}`;
}

export const projectLabels = ({ name, folder }: EnsembleProject): Labels => ({
  [LABEL.schema]: PROJECT_SCHEMA,
  [LABEL.project]: name,
  [LABEL.projectFolder]: folder,
});

export function readProjectLabels(labels: Labels): EnsembleProject | undefined {
  const name = labels[LABEL.project];
  return name === undefined ? undefined : { name, folder: labels[LABEL.projectFolder] ?? '' };
}

/** Returns the project that the members of the ensemble name, if they are among these containers. */
export function findProjectOfEnsemble(
  containers: readonly ContainerSummary[],
  cluster: string | undefined,
): string | undefined {
  const member = containers.find(({ labels }) => cluster !== undefined && memberClusterOf(labels) === cluster);
  return member?.labels[LABEL.project];
}

/** Returns false if a container's own labels rule out that it is part of the ensemble's project. */
export function mayBeInProjectOf(labels: Labels, cluster: string): boolean {
  const project = labels[COMPOSE_LABEL.project];
  return project !== undefined && projectEnsembleName(project) === cluster;
}

/** Returns whether a container is part of the ensemble's project. `list` returns all containers of the engine. */
export const isInProjectOf = (labels: Labels, cluster: string, list: () => readonly ContainerSummary[]): boolean =>
  mayBeInProjectOf(labels, cluster) && findProjectOfEnsemble(list(), cluster) === labels[COMPOSE_LABEL.project];
