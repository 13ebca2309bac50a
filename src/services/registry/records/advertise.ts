/** Determines the address at which other programs can reach a container. Pure. */
import { ZkdError } from '../../../errors.js';
import type { ContainerSummary, ExposedPort } from '../../../engine/index.js';
import { withProjectPrefix } from './compose.js';
import { isLoopback } from '../../../runtime/loopback.js';
import { cmd } from '../../../runtime/text/suggestion.js';

/**
 * The kinds of address that can be registered:
 * - `network`: the container's own address on a network.
 * - `published`: the address at which the engine publishes the port.
 * - `host`: the address of the engine's host, for containers on the host's network.
 */
export const ADVERTISE_MODES = ['network', 'published', 'host'] as const;
export type AdvertiseMode = (typeof ADVERTISE_MODES)[number];

export interface Advertisement {
  readonly advertise: AdvertiseMode;
  /** The port the program in the container listens on. */
  readonly port: number;
  readonly protocol?: ExposedPort['protocol'];
  /** The network whose address to use; required only if the container is on several. */
  readonly network?: string;
  /** The address at which others reach the engine's host. */
  readonly hostAddress?: string;
  /** The engine's address in a swarm; see `EngineIdentity`. */
  readonly swarmAddress?: string;
}

export interface ServiceAddress {
  readonly address: string;
  readonly port: number;
}

type ComposeLabels = Partial<Pick<ContainerSummary, 'labels'>>;

const isWildcard = (address: string): boolean => ['', '0.0.0.0', '::'].includes(address);

/**
 * Returns the address and port to register. Throws `usage` if an option is missing, `conflict` if the container has no
 * such address, and `refused` (12) for a port published only on the host's loopback address, where no other machine or
 * container can reach it.
 */
export function serviceAddress(
  container: Pick<ContainerSummary, 'name' | 'networks' | 'exposedPorts'> & ComposeLabels,
  { advertise, port, protocol = 'tcp', network, hostAddress, swarmAddress }: Advertisement,
): ServiceAddress {
  switch (advertise) {
    case 'network': {
      const address = networkAddress(container, network);
      // In a swarm, other hosts cannot reach an address on a bridge network, so a published port is preferred. A bridge
      // network is recognized by its gateway, which an overlay network does not have.
      const isHostLocal = container.networks.some(
        (attachment) => attachment.address === address && attachment.gateway !== undefined,
      );
      const binding = bindingsOf(container, { port, protocol }).find((candidate) => !isLoopback(candidate.hostAddress));
      if (swarmAddress === undefined || network !== undefined || !isHostLocal || !binding) return { address, port };
      const boundAddress = isWildcard(binding.hostAddress) ? swarmAddress : binding.hostAddress;
      return { address: hostAddress ?? boundAddress, port: binding.hostPort };
    }
    case 'published':
      return publishedAddress(container, { port, protocol }, hostAddress);
    case 'host':
      if (hostAddress === undefined) throw missingHostAddressError('--advertise host');
      return { address: hostAddress, port };
  }
}

function networkAddress(
  { name, networks, labels }: Pick<ContainerSummary, 'name' | 'networks'> & ComposeLabels,
  requestedNetwork: string | undefined,
): string {
  const attached = networks.filter(({ address }) => address !== '');
  const names = attached.map((network) => network.name);
  if (requestedNetwork === undefined && attached.length > 1) {
    throw new ZkdError(
      'usage',
      `Container "${name}" is on several networks: choose the one to register with --network`,
      {
        suggestions: names.map((network) => cmd`--network ${network}`),
        details: { container: name, networks: names, reason: 'network-not-chosen' },
      },
    );
  }
  const fullName =
    requestedNetwork === undefined || names.includes(requestedNetwork)
      ? requestedNetwork
      : withProjectPrefix(requestedNetwork, labels);
  const found = attached.find((network) => fullName === undefined || network.name === fullName);
  if (found) return found.address;
  const problem =
    requestedNetwork === undefined
      ? 'has no network address of its own'
      : `has no address on network "${requestedNetwork}"`;
  throw new ZkdError('conflict', `Container "${name}" ${problem}`, {
    suggestions:
      names.length > 0
        ? names.map((network) => cmd`--network ${network}`)
        : ['--advertise host --host-address ADDRESS'],
    details: { container: name, networks: names },
  });
}

const bindingsOf = (
  { exposedPorts }: Pick<ContainerSummary, 'exposedPorts'>,
  { port, protocol }: Pick<ExposedPort, 'port' | 'protocol'>,
): ExposedPort['bindings'] =>
  exposedPorts.find((exposed) => exposed.port === port && exposed.protocol === protocol)?.bindings ?? [];

function publishedAddress(
  { name, exposedPorts }: Pick<ContainerSummary, 'name' | 'exposedPorts'>,
  { port, protocol }: Pick<ExposedPort, 'port' | 'protocol'>,
  hostAddress: string | undefined,
): ServiceAddress {
  const bindings = bindingsOf({ exposedPorts }, { port, protocol });
  const binding = bindings.find((candidate) => !isLoopback(candidate.hostAddress)) ?? bindings[0];
  if (!binding) {
    throw new ZkdError('conflict', `Container "${name}" does not publish port ${port}`, {
      suggestions: ['--advertise network'],
      details: {
        container: name,
        published: exposedPorts.filter((exposed) => exposed.bindings.length > 0).map((exposed) => exposed.port),
      },
    });
  }
  if (hostAddress !== undefined) return { address: hostAddress, port: binding.hostPort };
  if (isLoopback(binding.hostAddress)) {
    throw new ZkdError(
      'refused',
      `Container "${name}" publishes port ${port} on ${binding.hostAddress} only, where no other machine or container can reach it`,
      {
        suggestions: ['--advertise network', cmd`--host-address ${binding.hostAddress}`],
        details: { container: name, override: '--host-address' },
      },
    );
  }
  if (isWildcard(binding.hostAddress)) throw missingHostAddressError('a port that is published on every address');
  return { address: binding.hostAddress, port: binding.hostPort };
}

function missingHostAddressError(subject: string): ZkdError {
  return new ZkdError('usage', `--host-address is required for ${subject}`, {
    suggestions: ['--host-address ADDRESS', '--advertise network'],
  });
}
