/** The Docker engine calls for networks. */
import type { NetworkCalls } from '../engine.js';
import { findContainer } from './container-calls.js';
import { EngineApiError, ignoreApiError } from './errors.js';
import type { DockerLink } from './link.js';
import { formatFilters, toNetworkBody, toNetworkSummary, type DockerNetwork } from './resources.js';

export const networkCalls = (link: DockerLink): NetworkCalls => ({
  createNetwork: async (spec) =>
    (await link.attempt(`create network "${spec.name}"`, (docker) => docker.createNetwork(toNetworkBody(spec)))).id,

  async listNetworks({ labels, name }) {
    const query = { filters: formatFilters(labels, name === undefined ? {} : { name: [name] }) };
    const listed = await link.attempt('list networks', (docker) => docker.listNetworks(query));
    // The engine's filter also matches names that only contain the given one.
    return listed.map(toNetworkSummary).filter((network) => name === undefined || network.name === name);
  },

  async listAttachments(id) {
    const { Containers } = await link.attempt<DockerNetwork>(`inspect network "${id}"`, (docker) =>
      docker.getNetwork(id).inspect(),
    );
    return Object.entries(Containers ?? {}).map(([containerId, { Name = '' }]) => ({
      containerId,
      containerName: Name,
    }));
  },

  removeNetwork: (id) =>
    link.execute(
      `remove network "${id}"`,
      (docker) => docker.getNetwork(id).remove(),
      /network .{0,500} not found|no such network/i,
    ),

  connectNetwork: (id, Container, aliases) =>
    link.execute(
      `connect container "${Container}" to network "${id}"`,
      (docker) => docker.getNetwork(id).connect({ Container, EndpointConfig: { Aliases: aliases && [...aliases] } }),
      /already exists in network|already (?:connected|attached)/i,
    ),

  disconnectNetwork: (id, Container) =>
    link.execute(`disconnect container "${Container}" from network "${id}"`, async (docker) => {
      // Podman would leave the port forwarding rules in place, which would make the next container unreachable.
      if (docker.isPodman && (await findContainer(link, Container))?.ports.length)
        throw new EngineApiError(409, 'podman would not release its published ports');
      await ignoreApiError(docker.getNetwork(id).disconnect({ Container }), /is not connected to/i);
    }),
});
