/**
 * Decides what happens to each container of a service that stays available. Pure. A killed run has no record, so what
 * it has left is recognized by the marks, and by the numbers, which compose raises for each new container.
 */
import { isUp, type ContainerDetails } from '../../../engine/index.js';
import { isDrained } from '../../registry/index.js';
import { classifyReplica, isBeingReplaced } from '../../serving/index.js';
import type { ProjectService } from '../project/index.js';
import { numberOf, type ServiceState } from './state.js';

/** The stages run in the order of the fields. */
export interface Schedule {
  /** The containers that serve nothing, and that compose would start along with a new one. */
  readonly discarded: readonly ContainerDetails[];
  /** The containers that a killed run has drained, and that the file still needs. */
  readonly restored: readonly ContainerDetails[];
  readonly started: readonly ContainerDetails[];
  /** The replacements of an earlier run, which have to keep working while the next ones are made. */
  readonly accepted: readonly ContainerDetails[];
  readonly replaced: readonly ContainerDetails[];
  /** The new container of the first replacement, if a killed run has left it running. */
  readonly runningNext: ContainerDetails | undefined;
  readonly addedCount: number;
  /** These are removed last, so that a failed replacement leaves them serving. */
  readonly surplus: readonly ContainerDetails[];
}

const runs = (container: ContainerDetails): boolean => isUp(container) && container.state !== 'paused';

export function buildSchedule(
  { replicas, hasStartHooks }: Pick<ProjectService, 'replicas' | 'hasStartHooks'>,
  { containers, outdated, marks }: ServiceState,
): Schedule {
  const isMarked = ({ id }: ContainerDetails): boolean => isBeingReplaced(marks, id);
  const rankOf = (container: ContainerDetails): number => {
    if (!runs(container)) return 0;
    return isDrained(marks, container.id) || classifyReplica(container).kind !== 'ready' ? 1 : 2;
  };
  const old = outdated.filter(runs).sort((a, b) => rankOf(a) - rankOf(b));
  const isNew = (container: ContainerDetails): boolean =>
    old.length > 0 && old.every((other) => numberOf(other) < numberOf(container));
  // Compose may have been killed between the start and the hooks, unless the drain of an old replica has begun.
  const mayMissHooks =
    hasStartHooks && containers.length > replicas && !containers.some(isMarked) && old.some((one) => rankOf(one) === 2);
  const isAbandoned = (container: ContainerDetails): boolean =>
    isNew(container) && (!runs(container) || isMarked(container) || (mayMissHooks && container === containers.at(-1)));
  const current = containers.filter((container) => !outdated.includes(container) && !isAbandoned(container));
  const best = current.toSorted((a, b) => rankOf(b) - rankOf(a)).slice(0, replicas);
  const newest = best.toSorted((a, b) => numberOf(a) - numberOf(b)).at(-1);
  const hasSpare = old.length + best.length > replicas;
  const runningNext = newest && hasSpare && isNew(newest) ? newest : undefined;
  const kept = current.filter((container) => best.includes(container) && container !== runningNext);
  const replaced = old.slice(0, replicas - kept.length);
  const others = containers.filter((container) => !best.includes(container) && !replaced.includes(container));
  const surplus = others.filter((container) => runs(container) && !isAbandoned(container));
  return {
    discarded: others.filter((container) => !surplus.includes(container)),
    restored: kept.filter(isMarked),
    started: kept.filter((container) => !runs(container) || isMarked(container)),
    accepted: kept.filter(isNew),
    replaced,
    runningNext,
    addedCount: replicas - kept.length - replaced.length,
    surplus,
  };
}

/**
 * Selects the containers that have to go before compose recreates the others. If compose was killed, a number can have
 * two containers, and the newer one has inherited the volumes.
 */
export function selectExcess(replicas: number, { containers }: ServiceState): ContainerDetails[] {
  const isSuperseded = (container: ContainerDetails): boolean =>
    containers.some((other) => numberOf(other) === numberOf(container) && other.createdAt > container.createdAt);
  const kept = containers.filter((container) => !isSuperseded(container)).slice(0, replicas);
  return containers.filter((container) => !kept.includes(container));
}
