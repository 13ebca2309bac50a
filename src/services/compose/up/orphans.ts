/** Finds and removes the services and the balancers that have left the file. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { step } from '../../../runtime/step-observer.js';
import { findBalancers, findRegistryBalancers, planRemoval, type Balancer } from '../../balancer/index.js';
import { listServices } from '../../registry/index.js';
import type { ObservedProject, Project } from '../project/index.js';
import { removeOrphan } from '../replicas/index.js';
import { registeredNameOf, type ProjectUpContext } from './context.js';

export interface Orphan {
  readonly name: string;
  readonly kind: 'service' | 'balancer';
  /** Whether it may have a port or a name that the file needs. The others serve until the project is updated. */
  readonly goesFirst: boolean;
  readonly remove: (context: ProjectUpContext) => Promise<void>;
}

/** Lists the balancers before the services. Without a context, it finds only the balancers that the file has had. */
export async function findOrphans(
  project: Project,
  observed: ObservedProject,
  engine: Engine,
  context?: ProjectUpContext,
): Promise<Orphan[]> {
  const declared = [...project.services, ...project.inactiveServices];
  const left = [...observed.containers].filter(([name]) => !declared.some((service) => service.name === name));
  const balanced = declared.filter(({ balancer }) => balancer).map(registeredNameOf);
  const balancers = (await findBalancers(engine)).filter(
    ({ creation }) => creation.project === project.name && !balanced.includes(creation.service),
  );
  const leftNames = left.flatMap(([, containers]) => containers.flatMap((container) => listServices(container)));
  const unused = leftNames.filter((name) => !declared.some(({ registeredNames }) => registeredNames.includes(name)));
  if (context && unused.length > 0) balancers.push(...(await findManualBalancers(unused, context)));
  const neededNames = declared.map(({ containerName }) => containerName);
  return [
    ...balancers.map(describeBalancer),
    ...left.map(([name, containers]) => describeService(name, containers, neededNames)),
  ];
}

/** Finds the balancers that `lb up` has created for these services. */
async function findManualBalancers(services: readonly string[], context: ProjectUpContext): Promise<Balancer[]> {
  const followers = await findRegistryBalancers(context.session, context.engine, context);
  return followers.filter(
    ({ creation: { project, service, registry } }) =>
      project === undefined && registry.root === context.root && services.includes(service),
  );
}

function describeBalancer(balancer: Balancer): Orphan {
  const remove = async ({ engine }: ProjectUpContext): Promise<void> => {
    const removal = await planRemoval(engine, balancer, { force: true });
    await removal.apply();
  };
  return { name: balancer.name, kind: 'balancer', goesFirst: true, remove };
}

function describeService(
  name: string,
  containers: readonly ContainerDetails[],
  neededNames: readonly (string | undefined)[],
): Orphan {
  const goesFirst = containers.some((container) => container.ports.length > 0 || neededNames.includes(container.name));
  return { name, kind: 'service', goesFirst, remove: (context) => removeOrphan(containers, context) };
}

export async function removeOrphans(orphans: readonly Orphan[], context: ProjectUpContext): Promise<void> {
  for (const { name, kind, remove } of orphans) await step(context, `remove ${kind} ${name}`, () => remove(context));
}
