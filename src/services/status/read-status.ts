/** Combines what `containers ls`, `config status` and `lb ls` report into one status for each service. */
import { isUp, type ContainerSummary } from '../../engine/index.js';
import { compare } from '../../runtime/compare.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { readDeliveryStatus, type DeliveryStatus } from '../configuration/index.js';
import { inspectWithOwners, viewEngine } from '../registry/index.js';
import { readBalancerFacts, type BalancerFacts } from './balancers.js';
import { selectFiles } from './files.js';
import type { ServiceFacts } from './findings.js';
import { listProblems } from './problems.js';
import { assignReplicas, mayBeReplica, readRegistryFacts, type RegistryFacts } from './read-registry.js';
import { describeReplicas } from './replicas.js';
import type { StatusRequest } from './request.js';
import type { AgentStatus, BalancerStatus, ServiceProblem, ServicesStatus, ServiceStatus } from './status.js';

interface RegistryStatus {
  readonly services: readonly ServiceStatus[];
  /** Undefined if the registry has no services. */
  readonly agent: AgentStatus | undefined;
  readonly problems: readonly ServiceProblem[];
}

/** Changes nothing. Rejects if ZooKeeper or the engine does not respond. */
export async function readServicesStatus(request: StatusRequest): Promise<ServicesStatus> {
  const { engine, registries, isRunning, signal } = request;
  const sessions = new Set(registries.map(({ session }) => session));
  const [view] = await Promise.all([viewEngine(engine), ...Array.from(sessions, (session) => session.sync('/'))]);
  const inspecting = inspectWithOwners(engine, view.containers.filter(mayBeReplica), view.containers);
  const found = await Promise.all(
    registries.map((registry) => readRegistryFacts(registry, view, inspecting, isRunning)),
  );
  // The records of deliveries are the same for all roots of a chroot.
  const deliveries = new Map<ZooKeeperSession, Promise<DeliveryStatus>>();
  const readDeliveries = ({ session, identity }: RegistryFacts): Promise<DeliveryStatus> =>
    deliveries.getOrInsertComputed(session, () => readDeliveryStatus(session, { engine, view, identity }, signal));
  const checks = assignReplicas(found).map((facts) => checkRegistry(facts, readDeliveries(facts), request));
  const results = await Promise.all(checks);
  return {
    services: results.flatMap(({ services }) => services).sort((a, b) => compare(a.name, b.name)),
    agents: results.flatMap(({ agent }) => agent ?? []),
    problems: results.flatMap(({ problems }) => problems),
  };
}

async function checkRegistry(
  facts: RegistryFacts,
  readingDeliveries: Promise<DeliveryStatus>,
  { engine, selects = () => true }: StatusRequest,
): Promise<RegistryStatus> {
  const [deliveries, balancers] = await Promise.all([readingDeliveries, readBalancerFacts(engine, facts)]);
  const containersOf = (name: string): ContainerSummary[] =>
    facts.replicas.filter(({ services }) => services.includes(name)).map(({ container }) => container);
  const names = listServiceNames(facts, balancers).filter((name) => selects(name, containersOf(name)));
  const services = names.map((name): ServiceFacts => {
    const replicas = describeReplicas(name, facts);
    const files = selectFiles(name, replicas, deliveries, facts.view.engine.name);
    return { name, replicas, files, balancers: balancers.filter(({ summary }) => summary.service === name) };
  });
  const location = { root: facts.root, chroot: facts.session.chroot };
  const agent = { ...location, state: facts.agentView.agent.state, needed: services.some(needsAgent) };
  return {
    services: services.map((service) => ({ name: service.name, ...location, ...summarize(service) })),
    agent: services.length > 0 ? agent : undefined,
    problems: listProblems({ ...facts, services, agent, newerDeliveries: deliveries.newer }),
  };
}

function listServiceNames({ replicas, registrations }: RegistryFacts, balancers: readonly BalancerFacts[]): string[] {
  const names = [
    ...replicas.flatMap(({ services }) => services),
    ...registrations.filter(({ stale }) => !stale).map(({ service }) => service),
    ...balancers.map(({ summary }) => summary.service),
  ];
  return [...new Set(names)].sort(compare);
}

/** A container that zkd has not created may register itself, or have the record of `containers register`. */
function needsAgent({ replicas, balancers }: ServiceFacts): boolean {
  if (balancers.some(({ summary }) => summary.state === 'running')) return true;
  return replicas.some(
    ({ local, status }) => local && isUp(local.container) && (local.isCreated || !status.registered),
  );
}

function summarize(service: ServiceFacts): Omit<ServiceStatus, 'name' | 'root' | 'chroot'> {
  const replicas = service.replicas.map(({ status }) => status);
  return {
    ready: replicas.filter(({ condition }) => condition === 'ready').length,
    registered: replicas.filter(({ registered }) => registered).length,
    images: [...new Set(replicas.flatMap(({ image }) => image ?? []))].sort(compare),
    config: service.files.state,
    replicas,
    balancers: service.balancers.map(toBalancerStatus),
  };
}

function toBalancerStatus({ summary }: BalancerFacts): BalancerStatus {
  const { name, state, publish, up, total } = summary;
  return { name, state, publish, up, total };
}
