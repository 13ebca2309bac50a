/** Lets compose create and start containers. Only its own start gives them their secrets, configs and hooks. */
import { isUp, readLogTail, type ContainerDetails } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { writeReplicaFiles, type Launcher } from '../../deployment/index.js';
import { observeProject } from '../project/index.js';
import type { ServiceRun } from './plan.js';

/** The flag for orphans overrides COMPOSE_REMOVE_ORPHANS, with which compose would remove them without a drain. */
const UP = ['up', '--detach', '--no-deps', '--no-build', '--remove-orphans=false'];
const REFRESHING_POLICY = /^(always|daily|weekly|every_.*)$/;

/** Returns the service's containers by rising number. */
export async function listContainers({ service, project, context }: ServiceRun): Promise<readonly ContainerDetails[]> {
  const observed = await observeProject(project, context.engine);
  return observed.containers.get(service.name) ?? [];
}

function runUp({ service, compose, context }: ServiceRun, flags: readonly string[]): Promise<void> {
  context.signal.throwIfAborted();
  // The image has been provided, and another pull could replace it, or give two replicas different ones.
  const pull = REFRESHING_POLICY.test(service.pullPolicy ?? '') ? ['--pull', 'missing'] : [];
  return compose.run([...UP, ...pull, ...flags, '--', service.name]);
}

/** With a count below that of the existing containers, including stopped ones, compose would remove the newest. */
const keeping = ({ service }: ServiceRun, count: number): string[] => [
  '--no-recreate',
  '--scale',
  `${service.name}=${count}`,
];

/** Creates containers until the service has `count`, and leaves the existing ones alone. */
export const createUpTo = (run: ServiceRun, count: number): Promise<void> =>
  runUp(run, ['--no-start', ...keeping(run, count)]);

/** Stops and recreates the outdated containers, and creates the missing ones. Starts none. */
export const recreateAll = (run: ServiceRun, { renewsVolumes = false } = {}): Promise<void> =>
  runUp(run, renewsVolumes ? ['--no-start', '--renew-anon-volumes'] : ['--no-start']);

/** Starts every stopped container of the service, because compose cannot start a single one. */
export async function startAll(run: ServiceRun): Promise<void> {
  const containers = await listContainers(run);
  await runUp(run, keeping(run, containers.length));
}

/** Writes the files into the containers that are not running. New ones also get those of a running replica. */
export async function writeFiles(run: ServiceRun, containers: readonly ContainerDetails[]): Promise<void> {
  const { context } = run;
  const sibling = containers.find(isUp);
  const stopped = containers.filter((container) => !isUp(container));
  for (const { id, state } of stopped) {
    if (sibling && state === 'created') {
      const template = { container: sibling, replicas: containers.filter(isUp), context };
      await writeReplicaFiles(id, { template, startFiles: withoutTemplate(run) }, context.engine);
    } else {
      await writeReplicaFiles(id, { startFiles: run.startFiles }, context.engine);
    }
  }
}

/** Returns the files for a container that has its own template. That of the plan may have been replaced by now. */
export const withoutTemplate = ({ startFiles }: ServiceRun): ServiceRun['startFiles'] =>
  startFiles && { ...startFiles, template: undefined };

/** Returns the launcher of one additional replica. All existing ones must be running. */
export function launcherOf(run: ServiceRun): Launcher {
  const create: Launcher['create'] = async () => {
    const before = await listContainers(run);
    await createUpTo(run, before.length + 1);
    const after = await listContainers(run);
    const created = after.find(({ id }) => before.every((existing) => existing.id !== id));
    if (!created) throw noContainerError(run);
    return created;
  };
  const start: Launcher['start'] = (id) =>
    startAll(run).catch(async (error: unknown) => {
      if (!(error instanceof ZkdError) || !hasReason(error, 'compose-failed')) throw error;
      // A missing program or a failed hook is as much a bad replica as one that crashes.
      const log = await readLogTail(run.context.engine, id);
      throw error.with({ code: 'negative', message: [error.message, ...log.map((line) => `  | ${line}`)].join('\n') });
    });
  return { create, start };
}

export const noContainerError = ({ service }: ServiceRun): ZkdError =>
  new ZkdError('conflict', `The new container of service "${service.name}" was removed before it started`, {
    suggestions: ['Run the same command again'],
    details: { service: service.name },
  });
