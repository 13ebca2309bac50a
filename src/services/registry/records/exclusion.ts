/** The rules by which the agent leaves a container alone. Commands that select replicas apply them too. Pure. */
import {
  findProjectOfEnsemble,
  isInProjectOf,
  memberClusterOf,
  networkName,
  projectEnsembleName,
} from '../../../cluster/index.js';
import type { ContainerDetails, ContainerSummary } from '../../../engine/index.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import type { SessionOptions, ZooKeeperSession } from '../../../zookeeper/index.js';
import { networksOf } from '../ownership/identify.js';
import { hasKnownServers, ownershipOf, type RegistryIdentity } from '../ownership/identity.js';
import { describeOtherScope, readOwner, type Scope } from '../ownership/owner.js';
import type { AdvertiseMode } from './advertise.js';
import { composeProjectOf } from './compose.js';
import { findFilterMismatch, type ContainerFilter } from './container-filter.js';
import { namedServices, SERVICE_LABEL } from './labels.js';

/** The means to check whether another ZooKeeper on the engine has a claim to a balancer. */
export interface RivalAccess {
  /** Opens a session without credentials, which are meant only for the selected ZooKeeper. */
  readonly open: (options: Pick<SessionOptions, 'servers' | 'chroot' | 'timeoutMs'>) => Promise<ZooKeeperSession>;
  /** Reports a check that has had no result. */
  readonly warn?: (text: Suggestion) => void;
}

export interface SelectedRegistry extends RegistryIdentity {
  readonly rivals?: RivalAccess;
}

export interface ExclusionRules extends Scope {
  readonly advertise?: AdvertiseMode;
  /** The network whose address is registered if a container is on several networks and no label selects one. */
  readonly network?: string;
  readonly filter?: ContainerFilter;
  /** Whether no user has chosen the agent's containers: a command has started it, and no rules are stored. */
  readonly isAutomatic?: boolean;
}

/** Why a container is left to another ZooKeeper, or to another registry of the same one. */
export interface Exclusion {
  readonly cause: string;
  /** How to register the container on purpose. */
  readonly override: string;
}

/** Lists all containers of the engine. It is called only for a container whose network raises a doubt. */
type ListContainers = () => readonly ContainerSummary[];

/** Returns why an agent with these rules leaves a container to another ZooKeeper, root or chroot. */
export function findExclusion(
  container: ContainerDetails,
  rules: ExclusionRules,
  list: ListContainers,
): Exclusion | undefined {
  const owner = describeOtherScope(readOwner(container), rules);
  if (owner !== undefined)
    return { cause: `it belongs to ${owner}`, override: 'use "zkd containers register" with --service and --port' };
  const { advertise = 'network', network } = rules;
  if (advertise !== 'network' || network !== undefined || namedServices(container).length === 0) return undefined;
  const project = findOtherProject(container, rules, list);
  if (project !== undefined)
    return {
      cause: `it belongs to compose project "${project}", which does not use this ZooKeeper`,
      override: `set the label ${SERVICE_LABEL.network}`,
    };
  const cluster = findEnsembleOfOnlyNetwork(container, rules, list);
  if (cluster === undefined) return undefined;
  return {
    cause: `it is only on the network of ensemble "${cluster}"`,
    override: `set the label ${SERVICE_LABEL.network}=${networkName(cluster)}`,
  };
}

/**
 * Returns the container's compose project if that has an ensemble of its own, or if the selected ensemble belongs to
 * another project. This says nothing if a label selects a network, or if the container shares one with a member.
 */
function findOtherProject(
  container: ContainerSummary,
  selected: RegistryIdentity,
  list: ListContainers,
): string | undefined {
  const project = composeProjectOf(container.labels);
  if (project === undefined || container.labels[SERVICE_LABEL.network] || !hasKnownServers(selected)) return undefined;
  const containers = list();
  const selectedProject = findProjectOfEnsemble(containers, selected.cluster);
  const hasOwnEnsemble = findProjectOfEnsemble(containers, projectEnsembleName(project)) === project;
  if (selectedProject === project || (selectedProject === undefined && !hasOwnEnsemble)) return undefined;
  const members = containers.filter(({ labels }) => selected.cluster && memberClusterOf(labels) === selected.cluster);
  return members.some(({ networkMode }) => networksOf(container).includes(networkMode)) ? undefined : project;
}

/** Returns why the agent's filter excludes a container, or why an automatic agent does not take it. */
export function findMismatch(
  container: ContainerDetails,
  rules: ExclusionRules,
  list: ListContainers,
): string | undefined {
  const mismatch = findFilterMismatch(container, rules.filter);
  if (mismatch !== undefined || !rules.isAutomatic || isTiedToEnsemble(container, rules, list)) return mismatch;
  // An exclusion has the more exact cause.
  if (findExclusion(container, rules, list)) return undefined;
  return `the automatic agent takes only the ensemble's own containers on a network that zkd has not created`;
}

function isTiedToEnsemble(container: ContainerDetails, rules: ExclusionRules, list: ListContainers): boolean {
  if (rules.cluster === undefined || networksOf(container).includes(networkName(rules.cluster))) return true;
  if (isInProjectOf(container.labels, rules.cluster, list)) return true;
  return ownershipOf(readOwner(container).servers, rules) === 'own';
}

/**
 * Returns the other managed ensemble for which zkd has created the container's only network. That network says nothing
 * if a label selects it, or if the selected ZooKeeper has a server there.
 */
export function findEnsembleOfOnlyNetwork(
  container: ContainerSummary,
  selected: RegistryIdentity,
  list: ListContainers,
): string | undefined {
  const [network = '', ...others] = networksOf(container);
  if (others.length > 0 || container.labels[SERVICE_LABEL.network] || !hasKnownServers(selected)) return undefined;
  const isOwn = selected.cluster !== undefined && network === networkName(selected.cluster);
  if (isOwn || !network.startsWith(networkName('')) || selected.unmanaged?.networks.includes(network)) return undefined;
  const neighbours = list().filter((other) => networksOf(other).includes(network));
  const isOwnServer = ({ name, labels }: ContainerSummary): boolean =>
    selected.unmanaged?.containers.includes(name) ?? memberClusterOf(labels) === selected.cluster;
  if (neighbours.some(isOwnServer)) return undefined;
  const clusters = neighbours.flatMap(({ labels }) => memberClusterOf(labels) ?? []);
  return clusters.find((cluster) => networkName(cluster) === network);
}
