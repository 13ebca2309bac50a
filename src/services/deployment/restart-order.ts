/** Decides which containers `containers restart` restarts, and in which order. Pure. */
import { isUp, type ContainerDetails, type ContainerSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { isDrained, restartedContainerOf, type Marks } from '../registry/index.js';
import type { SkippedReplica } from '../registry/replicas/index.js';
import { adviseOnRollout, BEING_REPLACED, classifyReplica, isBeingReplaced } from '../serving/index.js';
import { finalName } from './next-container.js';
import { mustStayStopped, UNLABELLED } from './unlabelled.js';

/** What the engine and the registry say about all containers. */
export interface RestartFacts {
  readonly containers: readonly ContainerSummary[];
  readonly marks: Marks;
}

export interface RestartOrder {
  readonly containers: readonly ContainerDetails[];
  readonly skipped: readonly SkippedReplica[];
  /** The containers that stay drained afterwards, by id. */
  readonly drainedIds: ReadonlySet<string>;
}

export const verbOf = ({ state }: ContainerDetails): 'start' | 'restart' => (state === 'exited' ? 'start' : 'restart');

/** A container and its replacement may share a volume that tolerates only one writer, so only a rollout starts them. */
export function belongsToRollout(container: ContainerDetails, { containers, marks }: RestartFacts): boolean {
  if (isBeingReplaced(marks, container.id)) return true;
  const isCounterpart = (other: ContainerSummary): boolean =>
    other.id !== container.id && finalName(other) === finalName(container);
  return !isUp(container) && containers.some(isCounterpart);
}

/** `outcome` says what was not done. */
export const unfinishedRolloutError = (
  outcome: string,
  service: string,
  [first]: readonly ContainerSummary[],
): ZkdError =>
  new ZkdError('refused', `${outcome}, because a rollout of "${service}" has not finished`, {
    suggestions: [adviseOnRollout(service, first?.labels ?? {})],
    details: { reason: 'unfinished-rollout', service },
  });

/** Returns the ids of the containers that stay drained. The drains of other restarts end before a command starts. */
export function listLastingDrains(containers: readonly ContainerDetails[], marks: Marks): string[] {
  const lasting = new Set([...marks].filter((mark) => restartedContainerOf(mark) === undefined));
  return containers.map(({ id }) => id).filter((id) => isDrained(lasting, id));
}

/** Returns why a container is left as it is. A replica that has crashed is started. */
export function findSkipCause(
  container: ContainerDetails,
  facts: RestartFacts,
  namedIds: readonly string[],
): string | undefined {
  if (belongsToRollout(container, facts)) return BEING_REPLACED;
  if (classifyReplica(container).kind !== 'stopped')
    return mustStayStopped(container, namedIds) ? UNLABELLED : undefined;
  switch (container.state) {
    case 'exited':
      return `it was stopped (exit code ${container.exitCode ?? 0})`;
    case 'created':
      return 'it was never started';
    case 'paused':
      return 'it is paused';
    default:
      return 'it is being removed';
  }
}

/** Puts the containers that serve requests last, so that they are touched only after the others have worked. */
export function orderRestarts(
  replicas: readonly ContainerDetails[],
  facts: RestartFacts,
  namedIds: readonly string[],
): RestartOrder {
  const drainedIds = new Set(listLastingDrains(replicas, facts.marks));
  const rankOf = (container: ContainerDetails): number => {
    if (container.state !== 'running') return 0;
    return classifyReplica(container).kind !== 'ready' || drainedIds.has(container.id) ? 1 : 2;
  };
  const findCause = (container: ContainerDetails): string | undefined => findSkipCause(container, facts, namedIds);
  const selected = replicas.filter((container) => findCause(container) === undefined);
  const skipped = replicas.flatMap((container) => {
    const cause = findCause(container);
    return cause === undefined ? [] : [{ container: container.name, cause }];
  });
  return {
    containers: selected.toSorted((a, b) => rankOf(a) - rankOf(b)),
    skipped,
    drainedIds,
  };
}
