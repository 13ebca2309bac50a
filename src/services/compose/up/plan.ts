/** Plans `compose up` for a project whose ZooKeeper has been started, and applies that plan. */
import type { Engine } from '../../../engine/index.js';
import type { ChangePlan } from '../../../runtime/change.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { compare } from '../../../runtime/compare.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { fallbackNameOf } from '../../balancer/index.js';
import { observeProject } from '../project/index.js';
import { planService } from '../replicas/index.js';
import { planServiceBalancer, type BalancerPlan } from './balancers.js';
import { listApplications, registeredNameOf, type ProjectUpContext, type ProjectUpRequest } from './context.js';
import { rejectUncheckedServers } from './health-checks.js';
import { planKeys, type KeysPlan } from './keys.js';
import { NetworkTurns } from './network-turns.js';
import { runInOrder } from './order.js';
import { findOrphans, removeOrphans, type Orphan } from './orphans.js';
import { previewServices, type PlannedServices } from './preview.js';
import type { BalancerChange, OrphanReport, ProjectChanges } from './result.js';
import { updateService } from './update-service.js';
import { awaitDependencies, awaitProject } from './waits.js';

interface ProjectPlan extends PlannedServices {
  readonly keys: KeysPlan;
  readonly balancers: ReadonlyMap<string, BalancerPlan | undefined>;
  readonly orphans: readonly Orphan[];
}

/** Changes nothing. Rejects if the keys, a service or a balancer cannot be changed as the file says. */
export async function planProjectUp(
  request: ProjectUpRequest,
  context: ProjectUpContext,
): Promise<ChangePlan<ProjectChanges>> {
  const planningBalancers = listApplications(request).map(
    async (service) => [service.name, await planServiceBalancer(service, request, context)] as const,
  );
  const [services, keys, balancers] = await Promise.all([
    planServices(request, context.engine, context),
    planKeys(request, context),
    Promise.all(planningBalancers),
  ]);
  const orphans = await findOrphans(request.project, services.observed, context.engine, context);
  const plan = { ...services, keys, balancers: new Map(balancers), orphans };
  return {
    async preview() {
      await context.ensureAgent();
      const previews = balancers.flatMap(([, balancer]) => balancer?.preview() ?? []);
      const [changes, balancerChanges] = await Promise.all([
        previewServices(services, keys.changed, request, context),
        Promise.all(previews),
      ]);
      return { keys: keys.changed, services: changes, balancers: balancerChanges, orphans: report(orphans, request) };
    },
    apply: () => applyPlan(plan, request, context),
  };
}

/** The dry run of a project whose ZooKeeper does not serve yet. All keys of the file count as new. */
export async function previewWithoutZooKeeper(request: ProjectUpRequest, engine: Engine): Promise<ProjectChanges> {
  const { project } = request;
  const planned = await planServices(request, engine, undefined);
  const keys = [...(request.keys?.values.keys() ?? [])].map((key) => ({ key, action: 'created' }) as const);
  const balanced = listApplications(request).filter(({ balancer }) => balancer);
  const balancers = balanced
    .flatMap((service) => registeredNameOf(service) ?? [])
    .map((service) => {
      const name = fallbackNameOf(project.name, service);
      return { name, service, publish: null, plan: [`create or update container ${name}`] };
    });
  const services = await previewServices(planned, [], request, undefined);
  return { keys, services, balancers, orphans: report(await findOrphans(project, planned.observed, engine), request) };
}

async function planServices(
  request: ProjectUpRequest,
  engine: Engine,
  context: ProjectUpContext | undefined,
): Promise<PlannedServices> {
  const { project, compose, zookeeper } = request;
  const observed = await observeProject(project, engine);
  if (zookeeper.kind === 'service') rejectUncheckedServers(project, zookeeper.services, observed);
  const planning = listApplications(request).map(
    async (service) => [service, await planService(service, { project, compose, observed }, context)] as const,
  );
  return { observed, plans: await settleAll(planning) };
}

const report = (orphans: readonly Orphan[], { removesOrphans }: ProjectUpRequest): OrphanReport[] =>
  orphans.map(({ name, kind }) => ({ name, kind, removed: removesOrphans }));

async function applyPlan(
  plan: ProjectPlan,
  request: ProjectUpRequest,
  context: ProjectUpContext,
): Promise<ProjectChanges> {
  const { project } = request;
  const applications = listApplications(request);
  const removed = Object.groupBy(request.removesOrphans ? plan.orphans : [], ({ goesFirst }) =>
    goesFirst ? 'first' : 'last',
  );
  const [keys] = await Promise.all([plan.keys.apply(), context.ensureAgent()]);
  await removeOrphans(removed.first ?? [], context);
  const turns = new NetworkTurns(request.compose, context.engine);
  const balancers: BalancerChange[] = [];
  const current = new Set(plan.plans.filter(([, { action }]) => action === 'none').map(([{ name }]) => name));
  // These checks run while the services wait for their dependencies.
  const idleBalancers = new Map([...current].map((name) => [name, findIdle(plan.balancers.get(name))]));
  const services = await runInOrder(applications, async (service) => {
    context.signal.throwIfAborted();
    await awaitDependencies(service, project, context);
    const before = plan.observed.containers.get(service.name) ?? [];
    const known = { before, isCurrent: current.has(service.name), hasNewKeys: keys.length > 0 };
    const change = await updateService(service, known, { ...request, compose: turns.composeFor(service) }, context);
    const idle = change.action === 'none' ? await idleBalancers.get(service.name) : undefined;
    const balancer = idle ?? (await plan.balancers.get(service.name)?.apply());
    if (balancer) balancers.push(balancer);
    return change;
  });
  await awaitProject(applications, project, context);
  await removeOrphans(removed.last ?? [], context);
  balancers.sort((a, b) => compare(a.name, b.name));
  return { keys, services, balancers, orphans: report(plan.orphans, request) };
}

/** Describes the balancer if it needs no change. */
async function findIdle(balancer: BalancerPlan | undefined): Promise<BalancerChange | undefined> {
  const preview = await balancer?.preview().catch(ignoreError('The update of the balancer reports what is wrong'));
  return preview?.plan.length === 0 ? preview : undefined;
}
