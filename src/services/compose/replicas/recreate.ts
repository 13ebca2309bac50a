/** Lets compose recreate all outdated containers of a service at once. */
import type { ContainerDetails } from '../../../engine/index.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import { planStartFiles } from '../../configuration/index.js';
import { listContainers, recreateAll, writeFiles } from './launch.js';
import type { ServiceRun } from './plan.js';
import { drainIfRegistered, removeContainers } from './remove.js';
import { selectExcess } from './schedule.js';
import type { ServiceState } from './state.js';

/** Compose gives a new container this prefix until it has removed the old one. */
const TEMPORARY_PREFIX = /^[0-9a-f]{12}_/;

/** Drains and recreates the containers, and writes their files. Does not start them. */
export async function recreate(
  run: ServiceRun,
  state: ServiceState,
  options: { readonly renewsVolumes: boolean },
): Promise<void> {
  const { service, context } = run;
  const excess = selectExcess(service.replicas, state);
  await removeContainers(excess, context, service.stopHooks);
  await restoreNames(
    run,
    state.containers.filter((container) => !excess.includes(container)),
  );
  await settleAll(state.outdated.map(({ id }) => drainIfRegistered(id, context)));
  const verb = state.containers.length === 0 ? 'create' : 'recreate';
  await step(context, `${verb} ${service.name}`, () => recreateAll(run, options));
  await writeFiles({ ...run, startFiles: await planAgain(run) }, await listContainers(run));
}

/** Finishes the renaming of a killed compose. Deliveries are recorded by name, so it has to come before them. */
export async function restoreNames(run: ServiceRun, containers: readonly ContainerDetails[]): Promise<void> {
  const { project, service, context } = run;
  for (const { id, name } of containers) {
    const finalName = name.replace(TEMPORARY_PREFIX, '');
    const isOwnName = finalName === service.containerName || finalName.startsWith(`${project.name}-${service.name}-`);
    if (finalName !== name && isOwnName) await context.engine.renameContainer(id, finalName);
  }
}

/** A plan may copy the last working files from a replica. With that replica gone, the current keys apply. */
async function planAgain({ startFiles }: ServiceRun): Promise<ServiceRun['startFiles']> {
  return startFiles?.template ? planStartFiles(startFiles.request, [], startFiles.context) : startFiles;
}
