/** Decides which command zkd suggests for a missing agent. Pure. */
import {
  findProjectOfEnsemble,
  isInProjectOf,
  memberClusterOf,
  networkName,
  readRecord,
} from '../../../cluster/index.js';
import { isUp, type ContainerSummary } from '../../../engine/index.js';
import { advice, cmd, withFallback, type Advice } from '../../../runtime/text/suggestion.js';
import { readEnsembleBalancer } from '../ownership/balancer-names.js';
import { DEFAULT_ROOT, rootFlags } from '../ownership/default-root.js';
import { readOwner } from '../ownership/owner.js';
import { RUN_LABEL } from '../ownership/run-label.js';
import {
  filterFlags,
  findFilterMismatch,
  isFilterTerm,
  networkFilter,
  projectFilter,
  toFilter,
  type ContainerFilter,
} from '../records/container-filter.js';
import { labelledService, SERVICE_LABEL } from '../records/labels.js';
import type { AgentPresence } from './running-agent.js';
import { findObstacleToRepeat, type StoredRules } from './stored-rules.js';

export interface MissingAgent {
  readonly root: string;
  /** The chroot of the session. */
  readonly chroot: string | null;
  /** The managed ensemble. By default, it is that of the unregistered containers. */
  readonly cluster?: string;
  /** All containers of the engine. */
  readonly containers: readonly ContainerSummary[];
  /** The containers that are known to wait for the agent. */
  readonly unregistered?: readonly ContainerSummary[];
  /** The network of containers that may not exist yet. */
  readonly network?: string;
  /** The flags that select the ZooKeeper, if those of the current command may not. */
  readonly targetFlags?: readonly string[];
  /** Whether zkd has just found that it cannot start an agent by itself. */
  readonly needsOwnAgent?: boolean;
}

/**
 * Returns the shortest command after which an agent runs, and selects the same containers as the last one. If zkd does
 * not know all flags of that one, it returns a sentence, because a command would run with a placeholder as the value.
 */
export function startAgentCommand(agent: AgentPresence, missing: MissingAgent): Advice {
  const { stored } = agent;
  const unknownFlags = listCustomFlags(stored);
  if (stored && !stored.filter.every(isFilterTerm)) unknownFlags.unshift('--filter');
  if (unknownFlags.length > 0)
    return advice`Start the agent again as before, because zkd does not know its ${unknownFlags.join(' and ')}`;
  const owners = (missing.unregistered ?? []).flatMap((container) => readOwner(container).servers.cluster ?? []);
  const cluster = missing.cluster ?? owners[0];
  // Without the stored filter, the agent would clear it.
  const ownAgent = ownAgentCommand(agent, stored?.filter ?? suggestFilter({ ...missing, cluster }), missing);
  if (cluster === undefined || !isRepairedByStart(agent, { ...missing, cluster })) return ownAgent;
  return withFallback(cmd`zkd cluster start ${cluster}`, ownAgent);
}

/**
 * Returns the command for an agent that differs from the last one only in a filter that includes the replicas. There is
 * none while the user's agent is running, if zkd does not know its flags, or if a container would lose its record.
 */
export function replaceFilterCommand(agent: AgentPresence, missing: MissingAgent): Advice | undefined {
  const isKnown = agent.state === 'running' ? agent.givesWay : listCustomFlags(agent.stored).length === 0;
  if (!isKnown) return undefined;
  const networks = agent.filter.filter((term) => term.startsWith('network='));
  const filter = toFilter([...networks, ...suggestFilter(missing)]);
  const isDropped = (container: ContainerSummary): boolean =>
    findFilterMismatch(container, agent.filter) === undefined && findFilterMismatch(container, filter) !== undefined;
  return missing.containers.filter(isUp).some(isDropped) ? undefined : ownAgentCommand(agent, filter, missing);
}

/** Appends the result of {@link startAgentCommand} to a sentence about a missing agent. */
export const withAgentAdvice = (finding: string, start: Advice): Advice =>
  start.commands.length === 0 ? advice`${finding}. ${start}` : advice`${finding}. To start one: ${start}`;

/** Returns a finding if the agent is an automatic one that undoes the work of this release on balancers. */
export function describeOutdatedAgent(agent: AgentPresence): string | undefined {
  const isOutdated = agent.state === 'running' && agent.givesWay && agent.earlierVersionPid !== undefined;
  return isOutdated ? 'The automatic agent was started by an earlier release of zkd' : undefined;
}

export const describeAgentWait = (start: Advice): Advice =>
  withAgentAdvice('No agent is running to register containers, so zkd waits for one', start);

/** The values of these flags are not stored. */
const listCustomFlags = (stored: StoredRules | undefined): string[] =>
  stored?.flags?.customFlags.map((name) => `--${name}`) ?? [];

function ownAgentCommand({ stored, rules }: AgentPresence, filter: ContainerFilter, missing: MissingAgent): Advice {
  const { root, targetFlags = [] } = missing;
  const { isExplicit = true } = stored?.flags ?? rules ?? {};
  const flags = [...(isExplicit ? ['--explicit'] : []), '--detach', ...filterFlags(filter), ...rootFlags(root)];
  return cmd`zkd containers agent ${flags} ${targetFlags}`;
}

/** Selects the networks of the ensemble and the replicas, so that the agent leaves other containers alone. */
function suggestFilter(missing: MissingAgent): ContainerFilter {
  const members = selectMembers(missing);
  // A swarm needs an agent on each host, whose containers are on other networks.
  if (members.some(isOnSwarm)) return [];
  const replicas = missing.unregistered?.filter(({ labels }) => RUN_LABEL in labels) ?? [];
  const project = findProjectOfEnsemble(members, missing.cluster);
  if (project !== undefined && replicas.length === 0) return projectFilter(project);
  const networks = [
    ...members.map(({ networkMode }) => networkMode),
    ...replicas.map(({ labels }) => labels[SERVICE_LABEL.network]),
    missing.network,
  ];
  return networkFilter(networks.filter((network) => network !== undefined));
}

const selectMembers = ({ containers, cluster }: MissingAgent): ContainerSummary[] =>
  containers.filter(({ labels }) => cluster !== undefined && memberClusterOf(labels) === cluster);

const isOnSwarm = ({ labels }: ContainerSummary): boolean => readRecord(labels)?.settings.swarm === true;

type OfEnsemble = MissingAgent & { readonly cluster: string };

/** Whether `cluster start` starts an agent for this registry, and that agent takes the unregistered containers. */
function isRepairedByStart({ stored }: AgentPresence, missing: OfEnsemble): boolean {
  const { cluster, chroot, containers, unregistered = [] } = missing;
  // The labels of a container do not show its chroot.
  if (missing.needsOwnAgent || chroot !== null) return false;
  const [member] = selectMembers(missing);
  if (!member || isOnSwarm(member)) return false;
  if (!containers.some((container) => isUp(container) && isServiceOf(container, missing))) return false;
  if (stored) return findObstacleToRepeat(stored, cluster) === undefined;
  if (suggestFilter(missing).length > 1) return false;
  // On a network of the user, the automatic agent takes only the ensemble's replicas.
  const isReplica = ({ labels }: ContainerSummary): boolean =>
    RUN_LABEL in labels || isInProjectOf(labels, cluster, () => containers);
  return member.networkMode === networkName(cluster) || unregistered.every(isReplica);
}

/** Whether a replica or a balancer was created for this root, and for the ensemble by its name. */
function isServiceOf(container: ContainerSummary, { cluster, root, containers }: OfEnsemble): boolean {
  if (isInProjectOf(container.labels, cluster, () => containers))
    return root === DEFAULT_ROOT && labelledService(container.labels) !== undefined;
  if (RUN_LABEL in container.labels) {
    const owner = readOwner(container);
    return owner.cluster === cluster && (owner.root ?? DEFAULT_ROOT) === root;
  }
  const balancer = readEnsembleBalancer(container.labels);
  return balancer?.cluster === cluster && balancer.root === root && !balancer.hasChroot;
}
