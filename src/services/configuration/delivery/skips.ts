/** Says why a container of a service does not get a delivered file. Pure. */
import type { ContainerState, ContainerSummary } from '../../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { MIN_ID_LENGTH, type Replica, type ReplicaSelection } from '../../registry/replicas/index.js';
import { adviseOnRollout, BEING_REPLACED } from '../../serving/index.js';

/** A container of the service that does not get the file. */
export interface SkippedContainer {
  readonly container: string;
  readonly cause: string;
}

export interface Skip extends SkippedContainer {
  /** A sentence that tells the user how to give the file to this container. */
  readonly remedy?: Suggestion;
  /** Whether it is known to be a replica of this registry's service, so that it should have the file. */
  readonly isReplica?: boolean;
}

const CAUSE_BY_STATE: Readonly<Partial<Record<ContainerState, string>>> = {
  paused: 'it is paused',
  removing: 'it is being removed',
  dead: 'the engine has failed to remove it',
};

export const describePaused = ({ name }: ContainerSummary): Skip => ({
  container: name,
  cause: 'it is paused',
  remedy: advice`To let it continue: ${cmd`docker unpause ${name}`}`,
  isReplica: true,
});

export const describeReplaced = ({ name, labels }: ContainerSummary, service: string): Skip => ({
  container: name,
  cause: BEING_REPLACED,
  remedy: adviseOnRollout(service, labels),
  isReplica: true,
});

/** Describes a container of the service that is no target. */
export function describeSkip({ container, standing, cause }: Replica): Skip {
  const { id, name, state } = container;
  const byState = standing === 'unknown' || cause === undefined ? CAUSE_BY_STATE[state] : undefined;
  // The default name of another ensemble's container is refused, and a target has to run.
  const remedy = `To include it, use --target with its id: ${id.slice(0, MIN_ID_LENGTH)}`;
  return {
    container: name,
    cause: byState ?? cause ?? `its state is "${state}"`,
    ...(state === 'running' && { remedy }),
  };
}

/** Returns the ids of the containers that another owner or the agent's filter excludes. */
export const listExcluded = ({ others }: ReplicaSelection): Set<string> =>
  new Set(others.flatMap(({ container, standing }) => (standing === 'unknown' ? [] : container.id)));
