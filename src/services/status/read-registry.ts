/** Reads the records, the agent and the containers of one registry. */
import { findProjectOfEnsemble, memberClusterOf } from '../../cluster/index.js';
import { isUp, type ContainerDetails, type ContainerSummary } from '../../engine/index.js';
import { isJob } from '../deployment/index.js';
import {
  explainMissing,
  labelledService,
  listRegistrations,
  listServices,
  readAgentView,
  RUN_LABEL,
  networkFilter,
  type AgentView,
  type EngineView,
  type MissingRecord,
  type ProcessCheck,
  type Registration,
} from '../registry/index.js';
import { assessReplica } from '../registry/replicas/index.js';
import type { OpenRegistry } from './request.js';

/** A container of this engine that belongs to a service of the registry. */
export interface LocalReplica {
  readonly container: ContainerDetails;
  readonly services: readonly string[];
  readonly missing: readonly MissingRecord[];
  /** Whether `containers run` has created it for this registry. */
  readonly isCreated: boolean;
  /** Whether only the rules of an agent that is not running link it to this registry. */
  readonly isAssumed: boolean;
}

export interface RegistryFacts extends OpenRegistry {
  readonly view: EngineView;
  readonly agentView: AgentView;
  readonly registrations: readonly Registration[];
  /** The paths of the records that the session may not read. */
  readonly denied: readonly string[];
  readonly replicas: readonly LocalReplica[];
}

/** A stopped container without a label may share the variables of a service, but no command starts it with that. */
export function mayBeReplica(container: ContainerSummary): boolean {
  if (isJob(container)) return false;
  return isUp(container) || labelledService(container.labels) !== undefined;
}

export async function readRegistryFacts(
  registry: OpenRegistry,
  view: EngineView,
  inspecting: Promise<readonly ContainerDetails[]>,
  isRunning: ProcessCheck | undefined,
): Promise<RegistryFacts> {
  const { session, root } = registry;
  const [{ registrations, denied }, agentView, containers] = await Promise.all([
    listRegistrations(session, { root }, Promise.resolve(view)),
    readExpectedAgent(registry, view, isRunning),
    inspecting,
  ]);
  const replicas = containers.flatMap((container) => toReplica(container, registrations, agentView, registry) ?? []);
  return { ...registry, view, agentView, registrations, denied, replicas };
}

/** If the user has never run an agent, the rules of the automatic one say which containers are expected. */
async function readExpectedAgent(
  { session, root, identity }: OpenRegistry,
  view: EngineView,
  isRunning: ProcessCheck | undefined,
): Promise<AgentView> {
  const agentView = await readAgentView(session, view, { ...identity, chroot: session.chroot, root }, isRunning);
  const { agent, rules } = agentView;
  if (agent.state === 'running' || agent.stored || identity.cluster === undefined) return agentView;
  const members = view.containers.filter(({ labels }) => memberClusterOf(labels) === identity.cluster);
  const hasProject = findProjectOfEnsemble(members, identity.cluster) !== undefined;
  const filter = hasProject ? [] : networkFilter(members.map(({ networkMode }) => networkMode));
  return { ...agentView, rules: { ...rules, isAutomatic: true, filter } };
}

/** Whether the user has chosen the containers of the agent. */
export const hasUserRules = ({ agent, rules }: AgentView): boolean =>
  agent.stored !== undefined || (agent.state === 'running' && !rules.isAutomatic);

function toReplica(
  container: ContainerDetails,
  registrations: readonly Registration[],
  agentView: AgentView,
  { deployment }: OpenRegistry,
): LocalReplica | undefined {
  const { agent, rules, facts } = agentView;
  const own = registrations.filter((registration) => registration.container?.id === container.id);
  const isRegistered = own.length > 0;
  const isCreatedByZkd = RUN_LABEL in container.labels;
  const hasHadAgent = hasUserRules(agentView) || rules.isAutomatic === true;
  const candidate = { container, isCreatedByZkd, isRegistered };
  // The filter of an agent does not make a replica of `containers run` any less the registry's.
  const unfiltered = { rules: { ...rules, filter: [], isAutomatic: false }, containers: facts.list(), hasHadAgent };
  const isCreated = assessReplica(candidate, unfiltered).standing === 'created';
  const isExpected = isCreated || deployment?.includes(container) === true;
  if (!isExpected && assessReplica(candidate, { ...unfiltered, rules }).cause !== undefined) return undefined;
  const recorded = own.map(({ service }) => service);
  const services = [...new Set([...recorded, ...listServices(container, rules)])];
  if (services.length === 0) return undefined;
  const missing = explainMissing(container, registrations, agentView);
  const isAssumed = !isExpected && !isRegistered && agent.state !== 'running';
  return { container, services, missing, isCreated, isAssumed };
}

/** Leaves each assumed replica to the registry that has a better claim, or else to the first that assumes it. */
export function assignReplicas(registries: readonly RegistryFacts[]): RegistryFacts[] {
  const claimed = registries.flatMap(({ replicas }) => replicas.filter(({ isAssumed }) => !isAssumed));
  const taken = new Set(claimed.map(({ container }) => container.id));
  const rankOf = ({ agentView }: RegistryFacts): number => Number(hasUserRules(agentView));
  const assigned = new Map<RegistryFacts, LocalReplica[]>();
  for (const registry of registries.toSorted((a, b) => rankOf(b) - rankOf(a))) {
    const replicas = registry.replicas.filter(({ container, isAssumed }) => !isAssumed || !taken.has(container.id));
    for (const { container } of replicas) taken.add(container.id);
    assigned.set(registry, replicas);
  }
  return registries.map((registry) => ({ ...registry, replicas: assigned.get(registry) ?? [] }));
}
