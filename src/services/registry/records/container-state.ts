/** Classifies and describes the state of a service's container, for the agent, waits, rollouts and deliveries. Pure. */
import type { ContainerDetails, ContainerSummary } from '../../../engine/index.js';
import { effectiveHealth } from './labels.js';

/** An inspected container allows a more precise description than a listed one. */
type KnownContainer = ContainerSummary & Partial<ContainerDetails>;

export type ServiceState =
  /** `ready` means running, and healthy if the container has a health check that counts. */
  | { readonly kind: 'ready' | 'unhealthy' | 'removed' }
  | { readonly kind: 'starting'; readonly hasCheckRun: boolean }
  | ({ readonly kind: 'not-running' } & Pick<KnownContainer, 'state' | 'exitCode' | 'outOfMemory'>)
  | ({ readonly kind: 'restarted' } & Pick<KnownContainer, 'exitCode' | 'outOfMemory'>);

/** Classifies a container. With `before`, it also detects a crash since then that a restart policy has hidden. */
export function classifyContainer(
  container: KnownContainer | undefined,
  before?: Pick<ContainerDetails, 'restarts'>,
): ServiceState {
  if (!container) return { kind: 'removed' };
  const { state, exitCode, outOfMemory, restarts = 0, lastHealthCheck } = container;
  if (before && state === 'restarting') return { kind: 'restarted', exitCode, outOfMemory };
  if (state !== 'running') return { kind: 'not-running', state, exitCode, outOfMemory };
  if (before && restarts > before.restarts) return { kind: 'restarted', exitCode: null };
  const health = effectiveHealth(container);
  if (health === 'starting') return { kind: 'starting', hasCheckRun: lastHealthCheck !== null };
  return { kind: health === 'unhealthy' ? 'unhealthy' : 'ready' };
}

/** Whether the container's program no longer runs, or was started again. */
export const hasStopped = ({ kind }: ServiceState): boolean => ['removed', 'not-running', 'restarted'].includes(kind);

/** Returns a cause that follows the container's name. */
export function describeContainerState(classified: ServiceState): string {
  switch (classified.kind) {
    case 'ready':
      return 'it is running';
    case 'unhealthy':
      return 'it is unhealthy';
    case 'removed':
      return 'it has been removed';
    case 'starting':
      // Podman never runs a health check without systemd.
      return `its health check has not ${classified.hasCheckRun ? 'succeeded' : 'run'} yet`;
    case 'not-running':
      return `it is not running (${[classified.state, ...listExitFacts(classified)].join(', ')})`;
    case 'restarted': {
      const facts = classified.exitCode === null ? '' : ` (${listExitFacts(classified).join(', ')})`;
      return `it has exited${facts}, and the engine has restarted it`;
    }
  }
}

function listExitFacts({ exitCode, outOfMemory }: Pick<KnownContainer, 'exitCode' | 'outOfMemory'>): string[] {
  if (exitCode === null) return [];
  return outOfMemory ? [`exit code ${exitCode}`, 'out of memory'] : [`exit code ${exitCode}`];
}

/** Returns why a container is not running and healthy. */
export function findStateProblem(container: KnownContainer): string | undefined {
  const state = classifyContainer(container);
  return state.kind === 'ready' ? undefined : describeContainerState(state);
}
