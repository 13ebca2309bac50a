/** The waits of `compose up`: for the conditions of `depends_on`, and at the end for the whole project. */
import type { ContainerDetails } from '../../../engine/index.js';
import { hasCode, messageOf } from '../../../errors.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import { isDrained, readMarks } from '../../registry/index.js';
import { awaitBalanced, awaitCondition, awaitRegistered } from '../../serving/index.js';
import { observeProject, type Dependency, type Project, type ProjectService } from '../project/index.js';
import type { ProjectUpContext } from './context.js';
import { noHealthCheckError, runsUnchecked } from './health-checks.js';

/** Rejects like `awaitCondition`. A dependency that is not required causes only a warning. */
export async function awaitDependencies(
  { name, dependencies }: ProjectService,
  project: Project,
  context: ProjectUpContext,
): Promise<void> {
  const isActive = ({ service }: Dependency): boolean => project.services.some((other) => other.name === service);
  const awaited = dependencies.filter((one) => one.condition !== 'service_started' && isActive(one));
  if (awaited.length === 0) return;
  const observed = await observeProject(project, context.engine);
  const awaitOne = async (dependency: Dependency): Promise<void> => {
    try {
      await awaitDependency(dependency, observed.containers.get(dependency.service) ?? [], context);
    } catch (error) {
      if (dependency.isRequired || !hasCode(error, 'negative', 'timeout', 'usage')) throw error;
      context.observer.warn(`Service "${name}" starts without its optional dependency: ${messageOf(error)}`);
    }
  };
  const text = `wait for the dependencies of ${name}`;
  await step(context, text, () => settleAll(awaited.map(awaitOne)), { isTransient: true });
}

async function awaitDependency(
  { service, condition }: Dependency,
  containers: readonly ContainerDetails[],
  context: ProjectUpContext,
): Promise<void> {
  const needsHealth = condition === 'service_healthy';
  if (needsHealth && containers.some(runsUnchecked)) throw noHealthCheckError(service);
  await settleAll(containers.map((one) => awaitCondition(one, needsHealth ? 'healthy' : 'completed', context)));
}

/** Waits until each container is healthy or has exited with 0, and the replicas are registered and served. */
export async function awaitProject(
  services: readonly ProjectService[],
  project: Project,
  context: ProjectUpContext,
): Promise<void> {
  const observed = await observeProject(project, context.engine);
  const waits = services.map((service) => awaitService(service, observed.containers.get(service.name) ?? [], context));
  await step(context, 'wait for the services', () => settleAll(waits));
}

async function awaitService(
  { registeredNames }: ProjectService,
  containers: readonly ContainerDetails[],
  context: ProjectUpContext,
): Promise<void> {
  const { engine, session } = context;
  await settleAll(containers.map((container) => awaitCondition(container, 'settled', context)));
  if (registeredNames.length === 0) return;
  const marks = await readMarks(session, (await engine.identify()).id);
  // Only the user ends a drain of "containers drain".
  const ids = containers.filter(({ id, state }) => state !== 'exited' && !isDrained(marks, id)).map(({ id }) => id);
  for (const service of registeredNames) {
    await awaitRegistered(session, engine, { ...context, service, containers: ids });
    await awaitBalanced(service, ids, context);
  }
}
