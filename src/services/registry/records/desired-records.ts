/** Determines the records that a container should have in its current state. Pure. */
import { networkName, parseContainerName } from '../../../cluster/index.js';
import type { ContainerDetails, ContainerSummary, EngineIdentity, ExposedPort } from '../../../engine/index.js';
import { hasReason, messageOf } from '../../../errors.js';
import { serviceAddress, type AdvertiseMode } from './advertise.js';
import {
  findExclusion,
  findMismatch,
  type Exclusion,
  type ExclusionRules,
  type SelectedRegistry,
} from './exclusion.js';
import { findStateProblem } from './container-state.js';
import { isInstanceOf } from './container-services.js';
import {
  describeIdSource,
  namedServices,
  NO_PORT,
  SERVICE_LABEL,
  servicesOf,
  type LabelRules,
  type DesiredService,
} from './labels.js';
import { describeLostNetwork } from './lost-network.js';
import { awaitsConfiguration, isDrained, type Marks } from './marks.js';
import type { ZkdRecord } from './records.js';
import { instancePath } from './registry-paths.js';

export interface RegistrationRules extends LabelRules, SelectedRegistry, Omit<ExclusionRules, 'advertise'> {
  /** The address at which others reach the engine's host. */
  readonly hostAddress?: string;
  /** Whether that address comes from the URL of the engine, and not from a flag. */
  readonly isHostAddressDerived?: boolean;
}

export interface DesiredRecord {
  readonly path: string;
  readonly record: Omit<ZkdRecord, 'registeredAtMs'>;
  /** The setting from which the id comes, unless it is the default. */
  readonly idSource?: string;
}

/** A service of a container that gets no record. */
export interface Omission {
  /**
   * Whether the agent's filter excludes the container, or it has another ensemble, is not healthy, waits for a file, or
   * has no usable port or address.
   */
  readonly kind: 'filtered' | 'elsewhere' | 'state' | 'configuration' | 'address';
  readonly service: string;
  readonly id: string;
  readonly cause: string;
}

export interface DesiredRecords {
  readonly records: readonly DesiredRecord[];
  readonly omissions: readonly Omission[];
  /** The reasons why services of the container cannot be registered. */
  readonly problems: readonly string[];
  /** Warnings about records that may cause problems for other clients. */
  readonly notes: readonly string[];
  /** Says that a running container is left to another ZooKeeper, and how to include it. */
  readonly skipNote?: string;
}

export interface EngineFacts {
  readonly identity: EngineIdentity;
  readonly marks?: Marks;
  /** Finds a container by its full id. */
  find(id: string): ContainerSummary | undefined;
  list(): readonly ContainerSummary[];
}

type Obstacle = Pick<Omission, 'kind' | 'cause'>;

/** Whether the agent leaves the container alone on purpose, so that its state and its settings do not matter. */
export const isSkip = (kind: string | undefined): boolean => kind === 'filtered' || kind === 'elsewhere';

const WAITING_FOR_FILE: Obstacle = {
  kind: 'configuration',
  cause: 'it is waiting for its file from "zkd config sync"',
};
const NO_ADDRESS = { address: null, port: null };
const NO_EXPOSED_PORT = `it has no exposed port: set the label ${SERVICE_LABEL.port}`;

/** Returns the records that a container should have, and the reason for each of its services that gets none. */
export function desiredRecords(
  container: ContainerDetails,
  rules: RegistrationRules,
  engine: EngineFacts,
): DesiredRecords {
  const reachable = withNetwork(container, engine);
  const { services, network: ownNetwork, problems, notes } = servicesOf(reachable, rules);
  const list = (): readonly ContainerSummary[] => engine.list();
  const mismatch = findMismatch(container, rules, list);
  const exclusion = mismatch === undefined ? findExclusion(container, rules, list) : undefined;
  const obstacle = findObstacle(container, mismatch, exclusion);
  const network = ownNetwork ?? rules.network ?? findEnsembleNetwork(reachable, rules, engine);
  const { marks = new Set() } = engine;
  const isWaiting = (service: string): boolean =>
    container.state === 'running' &&
    awaitsConfiguration(marks, rules.root, service, container.id) &&
    isInstanceOf(container, service);
  const decide = (desired: DesiredService): DesiredRecord | Omission => {
    const { service, id = defaultInstanceId(container.id, desired) } = desired;
    if (obstacle && isSkip(obstacle.kind)) return { ...obstacle, service, id };
    // A container is often unhealthy because its file is missing.
    if (isWaiting(service)) return { ...WAITING_FOR_FILE, service, id };
    if (obstacle) return { ...obstacle, service, id };
    const found = recordOf(reachable, { ...desired, id }, { ...rules, network }, engine.identity);
    if (typeof found === 'string') return { kind: 'address', cause: found, service, id };
    return isDrained(marks, container.id) ? { ...found, record: { ...found.record, isDrained: true } } : found;
  };
  const decisions = services.map(decide);
  const omitted = decisions.filter((decision) => 'cause' in decision);
  const noPort: Obstacle = { kind: 'address', cause: problems.join('; ') || NO_EXPOSED_PORT };
  const addressProblems = omitted.filter(({ kind }) => kind === 'address').map(({ cause }) => cause);
  const isSkipped = exclusion !== undefined && container.state === 'running' && services.length > 0;
  return {
    records: decisions.filter((decision) => 'record' in decision),
    omissions: [...omitted, ...listWithoutPort(reachable, services, obstacle ?? noPort)],
    problems: isSkip(obstacle?.kind) ? [] : [...problems, ...addressProblems],
    notes: obstacle ? [] : notes,
    ...(isSkipped && {
      skipNote: `it is skipped, because ${exclusion.cause}. To register it anyway, ${exclusion.override}`,
    }),
  };
}

/** Returns what keeps all services of a container out of the registry. */
function findObstacle(
  container: ContainerDetails,
  mismatch: string | undefined,
  exclusion: Exclusion | undefined,
): Obstacle | undefined {
  if (mismatch !== undefined) return { kind: 'filtered', cause: mismatch };
  if (exclusion) return { kind: 'elsewhere', cause: exclusion.cause };
  const loss = describeLostNetwork(container);
  const cause = findStateProblem(container);
  if (cause === undefined) return undefined;
  return loss === undefined ? { kind: 'state', cause } : { kind: 'address', cause: withNetworkFix(loss) };
}

const withNetworkFix = (loss: string): string =>
  `${loss}: connect it with "zkd containers start SERVICE", or all services and balancers with "zkd cluster start --services"`;

/** Returns the omissions of the services that a container names, but for which it has no eligible port. */
function listWithoutPort(
  container: ContainerDetails,
  services: readonly DesiredService[],
  obstacle: Obstacle,
): Omission[] {
  const hasPort = (name: string): boolean =>
    services.some(({ service, port }) => service === name || service === `${name}-${port}`);
  const id = container.labels[SERVICE_LABEL.id] || container.id.slice(0, 12);
  const names = namedServices(container).filter((name) => !hasPort(name));
  return names.map((service) => ({ ...obstacle, service, id }));
}

/** Returns the network of the managed ensemble, if the container is on that one and on others. */
function findEnsembleNetwork(
  { networks }: ContainerSummary,
  { cluster }: RegistrationRules,
  engine: EngineFacts,
): string | undefined {
  const names = networks.filter(({ address }) => address !== '').map(({ name }) => name);
  if (cluster === undefined || names.length < 2) return undefined;
  if (names.includes(networkName(cluster))) return networkName(cluster);
  const members = engine.list().filter(({ name }) => parseContainerName(name)?.cluster === cluster);
  const memberNetworks = members.flatMap((member) => member.networks.map(({ name }) => name));
  const shared = names.filter((name) => memberNetworks.includes(name));
  return shared.length === 1 ? shared[0] : undefined;
}

/** Returns the default id of an instance, which is unique across all engines. */
export const defaultInstanceId = (
  containerId: string,
  { port, protocol = 'tcp' }: Pick<DesiredService, 'port'> & Partial<DesiredService>,
): string => {
  const shortId = containerId.slice(0, 12);
  if (port === NO_PORT) return shortId;
  return `${shortId}-${port}${protocol === 'udp' ? '-udp' : ''}`;
};

/** Returns the record, or the reason why there cannot be one. */
function recordOf(
  container: ContainerDetails,
  desired: DesiredService & { readonly id: string },
  { root, network, hostAddress, advertise }: RegistrationRules,
  engine: EngineIdentity,
): DesiredRecord | string {
  const { service, id, port, protocol, tags, metadata, weight, payload } = desired;
  const { id: containerId, name, image } = container;
  const loss = describeLostNetwork(container);
  // A worker needs no address, but it cannot reach ZooKeeper without its network.
  if (port === NO_PORT && loss !== undefined) return withNetworkFix(loss);
  const advertisement = {
    advertise: effectiveAdvertiseMode(container, advertise),
    protocol,
    network,
    hostAddress,
    swarmAddress: engine.swarmAddress,
  };
  try {
    const address = port === NO_PORT ? NO_ADDRESS : serviceAddress(container, { ...advertisement, port });
    const record = {
      service,
      id,
      ...address,
      payload,
      tags,
      metadata,
      weight,
      container: { id: containerId, name, image },
      engine,
      isAgentManaged: true,
    };
    return { path: instancePath(root, service, id), record, idSource: describeIdSource(container, port) };
  } catch (error) {
    return loss === undefined ? describeAddressError(error, name) : withNetworkFix(loss);
  }
}

/** Rewords an error of `containers register` as a cause, which follows the container's name. */
function describeAddressError(error: unknown, name: string): string {
  if (hasReason(error, 'network-not-chosen'))
    return `it is on several networks: set the label ${SERVICE_LABEL.network}, or start the agent with --network`;
  return messageOf(error).replace(`Container "${name}"`, 'it');
}

/**
 * Returns the kind of address to register. A container on the host's network is reachable only at the host's address.
 */
const effectiveAdvertiseMode = ({ networkMode }: ContainerDetails, advertise: AdvertiseMode): AdvertiseMode =>
  networkMode === 'host' ? 'host' : advertise;

/**
 * Returns the container with its declared ports added to the exposed ones. On the host's network, declared ports count
 * as published under the same numbers. A container that shares the network of another one gets that container's
 * addresses and published ports.
 */
function withNetwork(container: ContainerDetails, engine: EngineFacts): ContainerDetails {
  const { networkMode, declaredPorts } = container;
  if (networkMode === 'host') {
    const exposedPorts = declaredPorts.map((declared) => ({
      ...declared,
      bindings: [{ hostAddress: '0.0.0.0', hostPort: declared.port }],
    }));
    return { ...container, exposedPorts };
  }
  const holder = networkMode.startsWith('container:') ? engine.find(networkMode.slice('container:'.length)) : undefined;
  if (!holder) return { ...container, exposedPorts: withDeclared(container.exposedPorts, declaredPorts) };
  const holderPorts = declaredPorts.map(
    (declared) => holder.exposedPorts.find((exposed) => isSamePort(declared, exposed)) ?? declared,
  );
  return { ...container, networks: holder.networks, exposedPorts: holderPorts };
}

const isSamePort = (a: ExposedPort, b: ExposedPort): boolean => a.port === b.port && a.protocol === b.protocol;

function withDeclared(exposed: readonly ExposedPort[], declared: readonly ExposedPort[]): ExposedPort[] {
  const missing = declared.filter((port) => !exposed.some((other) => isSamePort(port, other)));
  return [...exposed, ...missing].sort((a, b) => a.port - b.port);
}
