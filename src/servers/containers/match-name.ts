/** Finds the containers that the value of `--docker` can stand for. Pure. */
import { COMPOSE_LABEL, isOneOff, type ContainerSummary } from '../../engine/index.js';

export interface NameMatch {
  readonly kind: 'project' | 'service' | 'container';
  /** The value for `--docker` that selects these containers from any folder. */
  readonly name: string;
  /** For example `compose project "shop"`. */
  readonly description: string;
  readonly containers: readonly ContainerSummary[];
}

const ID_PREFIX = /^[\da-f]{12,64}$/;

/** Returns the container's project. One that `compose run` has created is not part of it. */
export const projectOf = ({ labels }: ContainerSummary): string | undefined =>
  isOneOff(labels) ? undefined : labels[COMPOSE_LABEL.project];

/** Returns `PROJECT/SERVICE`. */
export function serviceOf(container: ContainerSummary): string | undefined {
  const project = projectOf(container);
  return project && `${project}/${container.labels[COMPOSE_LABEL.service]}`;
}

export function matchName(name: string, all: readonly ContainerSummary[]): NameMatch[] {
  const sorted = all.toSorted((a, b) => a.name.length - b.name.length || (a.name < b.name ? -1 : 1));
  const match = (kind: NameMatch['kind'], isSelected: (container: ContainerSummary) => boolean): NameMatch => ({
    kind,
    name,
    description: `${kind === 'container' ? '' : 'compose '}${kind} "${name.replace(/\/$/, '')}"`,
    containers: sorted.filter(isSelected),
  });
  const matches = [
    // With a slash at its end, a name can only be that of a project.
    match('project', (container) => projectOf(container) === name.replace(/\/$/, '')),
    match('service', (container) => serviceOf(container) === name),
    match(
      'container',
      (container) => container.name === name || (ID_PREFIX.test(name) && container.id.startsWith(name)),
    ),
  ];
  return matches.filter(({ containers }) => containers.length > 0);
}
