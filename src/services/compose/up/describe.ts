/** Describes the steps that `compose up` adds to the changes of containers. Pure. */
import type { ContainerSummary } from '../../../engine/index.js';
import type { ProjectService } from '../project/index.js';
import type { ServiceChange } from './result.js';

type Steps = Pick<ServiceChange, 'action' | 'reason' | 'plan'>;
type Job = ProjectService & { readonly lock: string };

export const isJob = (service: ProjectService): service is Job => service.lock !== undefined && service.replicas > 0;

export function describeJob({ name, lock }: Job): ServiceChange {
  const plan = [`run ${name} under the lock ${lock}`];
  return { service: name, action: 'run', reason: 'it has a lock', interrupted: false, plan };
}

export function describeDelivery(paths: readonly string[]): Steps | undefined {
  if (paths.length === 0) return undefined;
  return { action: 'deliver', reason: 'its configuration has changed', plan: paths.map((path) => `deliver ${path}`) };
}

export function describeRestart(containers: readonly ContainerSummary[]): Steps | undefined {
  if (containers.length === 0) return undefined;
  const plan = containers.map(({ name }) => `restart ${name}`);
  return { action: 'restart', reason: 'a dependency with "restart: true" has changed', plan };
}
