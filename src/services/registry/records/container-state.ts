/** Decides whether the state of a container allows it to be registered. Pure. */
import type { ContainerDetails, ContainerSummary } from '../../../engine/index.js';
import { effectiveHealth } from './labels.js';

/** Returns why a container is not running and healthy. The text is more precise for an inspected container. */
export function findStateProblem(container: ContainerSummary & Partial<ContainerDetails>): string | undefined {
  const { state, exitCode, lastHealthCheck, outOfMemory } = container;
  if (state !== 'running') {
    if (exitCode === null) return `it is not running (${state})`;
    return `it is not running (${state}, exit code ${exitCode}${outOfMemory ? ', out of memory' : ''})`;
  }
  const health = effectiveHealth(container);
  // Podman never runs a health check without systemd.
  if (health === 'starting') return `its health check has not ${lastHealthCheck === null ? 'run' : 'succeeded'} yet`;
  return health === 'unhealthy' ? 'it is unhealthy' : undefined;
}
