/** Prepares the container of a service that runs under a lock. */
import type { DeploymentContext } from '../../deployment/index.js';
import type { ProjectService } from '../project/index.js';
import { listContainers, noContainerError, startAll, writeFiles } from './launch.js';
import type { ServiceInput } from './plan.js';
import { recreate } from './recreate.js';
import { observeService } from './state.js';

export interface JobContainer {
  readonly id: string;
  readonly start: () => Promise<void>;
}

/** Lets compose create or recreate the container if necessary, writes its files, and does not start it. */
export async function prepareJobContainer(
  service: ProjectService,
  input: ServiceInput,
  context: DeploymentContext,
): Promise<JobContainer> {
  const run = { ...input, service, context };
  const state = await observeService(run);
  const isCurrent = state.containers.length === 1 && state.outdated.length === 0;
  if (isCurrent) await writeFiles(run, state.containers);
  else await recreate(run, state, { renewsVolumes: false });
  const [container] = isCurrent ? state.containers : await listContainers(run);
  if (!container) throw noContainerError(run);
  return { id: container.id, start: () => startAll(run) };
}
