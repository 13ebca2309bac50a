/** Plans the balancer in `x-zkd.balancer`. Unlike with `lb up`, a setting that the file omits gets its default. */
import { hasReason, ZkdError } from '../../../errors.js';
import {
  DEFAULTS,
  fallbackNameOf,
  findBalancers,
  findRegistryBalancers,
  formatPublication,
  planBalancer,
  planRemoval,
  type Balancer,
  type UpOptions,
} from '../../balancer/index.js';
import { balancerNameOf } from '../../registry/index.js';
import type { ProjectService } from '../project/index.js';
import { rejectTakenBalancer } from '../zookeeper/index.js';
import { registeredNameOf, type BalancerContext, type ProjectUpRequest } from './context.js';
import type { BalancerChange } from './result.js';

export interface BalancerPlan {
  readonly preview: () => Promise<BalancerChange>;
  readonly apply: () => Promise<BalancerChange>;
}

type NamedOptions = UpOptions & { readonly name: string };

/** Returns undefined if the service has no balancer. Rejects like `planBalancer`. */
export async function planServiceBalancer(
  service: ProjectService,
  { project, zookeeper, pull }: Pick<ProjectUpRequest, 'project' | 'zookeeper' | 'pull'>,
  context: BalancerContext,
): Promise<BalancerPlan | undefined> {
  const registeredName = registeredNameOf(service);
  if (!service.balancer || registeredName === undefined) return undefined;
  const { engine, session, registry, rivals, timeoutMs } = context;
  const { explicit, certificate = null } = service.balancer;
  const network = service.networks.find((name) => name === project.defaultNetwork) ?? service.networks[0];
  // The number of slots only grows.
  const { slots: _, ...defaults } = DEFAULTS;
  const [all, followers] = await Promise.all([findBalancers(engine), findRegistryBalancers(session, engine, context)]);
  const current = followers.filter(({ creation }) => creation.registry.root === context.root);
  const name = chooseName(project.name, registeredName, current);
  const settings = { ...defaults, network, ...explicit };
  const identity = { service: registeredName, name, project: project.name, registry, rivals };
  const options: NamedOptions = { ...identity, settings, certificate, pull, timeoutMs };
  const own = all.find((balancer) => balancer.name === name && balancer.creation.project === project.name);
  const existing = current.find((balancer) => balancer.name === name);
  if (existing && !own) await rejectTakenBalancer(existing, engine);
  // The user may have selected another ZooKeeper by mistake, but the file says for certain which one it has.
  if (own && !existing && zookeeper.kind !== 'external') return planMove(own, options, context);
  return planUpdate(options, existing, context);
}

/** Keeps the balancer that `lb up` has created for the service before the file described it. */
function chooseName(project: string, service: string, balancers: readonly Balancer[]): string {
  const ownName = fallbackNameOf(project, service);
  const usable = balancers.filter(({ creation }) => (creation.project ?? project) === project);
  const names = usable.filter(({ creation }) => creation.service === service).map(({ name }) => name);
  return [ownName, balancerNameOf(service)].find((name) => names.includes(name)) ?? ownName;
}

async function planUpdate(
  options: NamedOptions,
  existing: Balancer | undefined,
  context: BalancerContext,
): Promise<BalancerPlan> {
  const { name, service } = options;
  const onWait = (other: string): void => context.observer.warn(`Waiting for another zkd lb up: ${other}`);
  // The advice of `lb up` names its flags.
  const pointToFile = (error: unknown): never => {
    if (!(error instanceof ZkdError) || !hasReason(error, 'port-taken', 'image-unavailable')) throw error;
    const key = hasReason(error, 'port-taken') ? 'publish' : 'image';
    throw error.with({ suggestions: [`Change x-zkd.balancer.${key} of "${service}", and run the command again`] });
  };
  const plan = await planBalancer(options, { ...context, onWait }).catch(pointToFile);
  const published = existing?.creation.publish;
  const currentAddress = published ? formatPublication(published) : null;
  const toChange = (outcome: Awaited<ReturnType<typeof plan.apply>>): BalancerChange => {
    const publish = 'balancer' in outcome ? outcome.balancer.publish : currentAddress;
    return { name, service, publish, plan: outcome.plan };
  };
  return {
    preview: async () => toChange(await plan.preview()),
    apply: () => plan.apply().then(toChange, pointToFile),
  };
}

/** A balancer cannot change its registry, so one that follows the project's former ZooKeeper is created again. */
function planMove(balancer: Balancer, options: NamedOptions, context: BalancerContext): BalancerPlan {
  const { name, service } = options;
  return {
    preview: async () => ({ name, service, publish: null, plan: [`replace container ${name} (registry)`] }),
    async apply() {
      const removal = await planRemoval(context.engine, balancer, { force: true });
      await removal.apply();
      const creation = await planUpdate(options, undefined, context);
      return creation.apply();
    },
  };
}
