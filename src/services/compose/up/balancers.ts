/** Plans the balancer in `x-zkd.balancer`. Unlike with `lb up`, a setting that the file omits gets its default. */
import { DEFAULTS, fallbackNameOf, findRegistryBalancers, planBalancer, type UpOptions } from '../../balancer/index.js';
import { balancerNameOf } from '../../registry/index.js';
import type { ProjectService } from '../project/index.js';
import { registeredNameOf, type ProjectUpContext, type ProjectUpRequest } from './context.js';
import type { BalancerChange } from './result.js';

export interface BalancerPlan {
  readonly preview: () => Promise<BalancerChange>;
  readonly apply: () => Promise<BalancerChange>;
}

/** Returns undefined if the service has no balancer. Rejects like `planBalancer`. */
export async function planServiceBalancer(
  service: ProjectService,
  { project, pull }: ProjectUpRequest,
  context: ProjectUpContext,
): Promise<BalancerPlan | undefined> {
  const registeredName = registeredNameOf(service);
  if (!service.balancer || registeredName === undefined) return undefined;
  const { registry, rivals, timeoutMs, observer } = context;
  const { explicit, certificate = null } = service.balancer;
  const network = service.networks.find((name) => name === project.defaultNetwork) ?? service.networks[0];
  // The number of slots only grows.
  const { slots: _, ...defaults } = DEFAULTS;
  const name = await chooseName(project.name, registeredName, context);
  const options: UpOptions = {
    service: registeredName,
    name,
    project: project.name,
    registry,
    rivals,
    settings: { ...defaults, network, ...explicit },
    certificate,
    pull,
    timeoutMs,
  };
  const onWait = (other: string): void => observer.warn(`Waiting for another zkd lb up: ${other}`);
  const plan = await planBalancer(options, { ...context, onWait });
  const toChange = (outcome: Awaited<ReturnType<typeof plan.apply>>): BalancerChange => {
    const publish = 'balancer' in outcome ? outcome.balancer.publish : null;
    return { name, service: registeredName, publish, plan: outcome.plan };
  };
  return { preview: async () => toChange(await plan.preview()), apply: async () => toChange(await plan.apply()) };
}

/** Keeps the balancer that `lb up` has created for the service before the file described it. */
async function chooseName(project: string, service: string, context: ProjectUpContext): Promise<string> {
  const ownName = fallbackNameOf(project, service);
  const followers = await findRegistryBalancers(context.session, context.engine, context);
  if (followers.some(({ name }) => name === ownName)) return ownName;
  const earlier = followers.find(
    ({ name, creation }) => name === balancerNameOf(service) && creation.registry.root === context.root,
  );
  return earlier?.name ?? ownName;
}
