/** Determines the records that a container should have in its current state. Pure. */
import type { ContainerDetails, EngineIdentity, ExposedPort } from '../../../engine/index.js';
import { messageOf } from '../../../errors.js';
import { serviceAddress, type AdvertiseMode } from './advertise.js';
import { labelledService, servicesOf, type LabelRules, type DesiredService } from './labels.js';
import { describeLostNetwork } from './lost-network.js';
import { awaitsConfiguration, isDrained, type Marks } from './marks.js';
import { belongsElsewhere, type RegistryIdentity } from './ownership.js';
import type { ZkdRecord } from './records.js';
import { instancePath } from './registry-paths.js';

export interface RegistrationRules extends LabelRules, RegistryIdentity {
  readonly root: string;
  /** The network whose address is registered if a container is on several networks and no label selects one. */
  readonly network?: string;
  /** The address at which others reach the engine's host. */
  readonly hostAddress?: string;
}

export interface DesiredRecord {
  readonly path: string;
  readonly record: Omit<ZkdRecord, 'registeredAtMs'>;
}

export interface DesiredRecords {
  readonly records: readonly DesiredRecord[];
  /** The reasons why services of the container cannot be registered. */
  readonly problems: readonly string[];
  /** Warnings about records that may cause problems for other clients. */
  readonly notes: readonly string[];
}

export interface EngineFacts {
  readonly identity: EngineIdentity;
  readonly marks?: Marks;
  /** Finds a container by its full id. */
  find(id: string): ContainerDetails | undefined;
}

/**
 * Returns the records of a running container. Returns none if it is stopped or paused, if its health check has not
 * succeeded, or while it waits for its configuration.
 */
export function desiredRecords(
  container: ContainerDetails,
  rules: RegistrationRules,
  engine: EngineFacts,
): DesiredRecords {
  if (belongsElsewhere(container, rules)) return { records: [], problems: [], notes: [] };
  const reachable = withNetwork(container, engine);
  const { services, network, health, problems, notes } = servicesOf(reachable, rules);
  if (container.state !== 'running') return { records: [], problems, notes: [] };
  if (health === 'required' && container.health !== null && container.health !== 'healthy')
    return { records: [], problems, notes: [] };
  const found = services.map((service) =>
    recordOf(reachable, service, { ...rules, network: network ?? rules.network }, engine.identity),
  );
  const { marks = new Set() } = engine;
  const mayServe = ({ record: { service } }: DesiredRecord): boolean =>
    service !== labelledService(container.labels) || !awaitsConfiguration(marks, rules.root, service, container.id);
  const records = found.filter((result) => typeof result !== 'string').filter(mayServe);
  return {
    records: isDrained(marks, container.id)
      ? records.map(({ path, record }) => ({ path, record: { ...record, isDrained: true } }))
      : records,
    problems: [...problems, ...found.filter((result) => typeof result === 'string')],
    notes,
  };
}

/** Returns the default id of an instance, which is unique across all engines. */
export const defaultInstanceId = (
  containerId: string,
  { port, protocol = 'tcp' }: Pick<DesiredService, 'port'> & Partial<DesiredService>,
) => `${containerId.slice(0, 12)}-${port}${protocol === 'udp' ? '-udp' : ''}`;

/** Returns the record, or the reason why there cannot be one. */
function recordOf(
  container: ContainerDetails,
  desired: DesiredService,
  { root, network, hostAddress, advertise }: RegistrationRules,
  engine: EngineIdentity,
): DesiredRecord | string {
  const { service, port, protocol, tags, metadata, weight, payload } = desired;
  const id = desired.id ?? defaultInstanceId(container.id, desired);
  const { id: containerId, name, image } = container;
  try {
    const address = serviceAddress(container, {
      advertise: effectiveAdvertiseMode(container, advertise),
      port,
      protocol,
      network,
      hostAddress,
      swarmAddress: engine.swarmAddress,
    });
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
    return { path: instancePath(root, service, id), record };
  } catch (error) {
    const loss = describeLostNetwork(container);
    if (loss === undefined) return messageOf(error);
    return `${loss}: repeat its "zkd containers run" command, or replace it with "zkd containers rollout"`;
  }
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
