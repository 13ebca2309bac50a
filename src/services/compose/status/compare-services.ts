/** Compares the containers of a project with its file. Pure. */
import type { ContainerDetails } from '../../../engine/index.js';
import { effectiveHealth } from '../../registry/index.js';
import { findOutdatedReason, type ObservedProject, type ProjectService } from '../project/index.js';

export interface ProjectDifference {
  /** The name in the file. Null if the difference is not that of one service. */
  readonly service: string | null;
  readonly message: string;
}

export function compareService(service: ProjectService, observed: ObservedProject): ProjectDifference[] {
  const { name, replicas } = service;
  const containers = observed.containers.get(name) ?? [];
  const clauses = [
    containers.length === replicas ? undefined : `the number of containers is ${containers.length}, not ${replicas}`,
    ...containers.map((container) => findOutdatedReason(service, container, observed)),
    ...containers.map((container) => describeState(service, container)),
  ];
  const distinct = new Set(clauses.filter((clause) => clause !== undefined));
  return Array.from(distinct, (clause) => ({ service: name, message: `${name}: ${clause}` }));
}

/** Returns undefined if the container runs or has completed. */
function describeState(service: ProjectService, container: ContainerDetails): string | undefined {
  const { name, state, exitCode } = container;
  if (state === 'created') return `${name} has never started`;
  if (state === 'exited' && exitCode !== 0) return `${name} has exited with ${exitCode}`;
  if (state === 'exited') return isLongRunning(service, container) ? `${name} is stopped` : undefined;
  if (state !== 'running') return `${name} is ${state}`;
  const health = effectiveHealth(container);
  // The health of a registered replica is a part of the status of the services.
  if (service.registeredNames.length > 0 || health === null || health === 'healthy') return undefined;
  return `${name} is ${health}`;
}

/** A server that is stopped may exit with 0, as a job does. */
function isLongRunning({ lock, registeredNames }: ProjectService, { restartPolicy }: ContainerDetails): boolean {
  if (lock !== undefined) return false;
  return registeredNames.length > 0 || restartPolicy === 'always' || restartPolicy === 'unless-stopped';
}
