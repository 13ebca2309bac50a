/** Brings the containers of one service to what the file says. */
import type { ContainerSummary } from '../../../engine/index.js';
import type { DeploymentContext } from '../../deployment/index.js';
import type { ObservedProject, ProjectService } from '../project/index.js';
import type { ServiceInput, ServicePlan } from './plan.js';

export function planService(
  service: ProjectService,
  { observed }: ServiceInput & { readonly observed: ObservedProject },
  _context: DeploymentContext | undefined,
): Promise<ServicePlan> {
  const action = observed.containers.has(service.name) ? 'none' : 'create';
  return Promise.resolve({ service: service.name, action, reason: '', isInterrupted: false, steps: [] });
}

export async function convergeService(
  service: ProjectService,
  { compose }: ServiceInput,
  _context: DeploymentContext,
): Promise<ServicePlan> {
  await compose.run(['up', '--detach', '--no-deps', service.name]);
  return { service: service.name, action: 'create', reason: '', isInterrupted: false, steps: [] };
}

export interface JobContainer {
  readonly id: string;
  readonly start: () => Promise<void>;
}

export async function prepareJobContainer(
  service: ProjectService,
  { compose }: ServiceInput,
  _context: DeploymentContext,
): Promise<JobContainer> {
  await compose.run(['up', '--no-start', '--no-deps', service.name]);
  const id = (await compose.read(['ps', '--all', '--quiet', service.name])).trim();
  return { id, start: () => compose.run(['up', '--detach', '--no-deps', '--no-recreate', service.name]) };
}

export async function removeOrphan(containers: readonly ContainerSummary[], context: DeploymentContext): Promise<void> {
  for (const { id } of containers) await context.engine.removeContainer(id, { force: true });
}
