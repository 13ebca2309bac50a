/** Implements the engine interface for one Docker engine. Calls are independent, so any number may run in parallel. */
import type { Engine, EngineEvent } from '../engine.js';
import { containerCalls } from './container-calls.js';
import { toEngineEvent, type EventMessage } from './events.js';
import { imageCalls, type FindCredentials } from './images.js';
import { containerIoCalls } from './container-io-calls.js';
import type { DockerLink } from './link.js';
import { exposesLoopbackPorts } from './loopback-ports.js';
import { networkCalls } from './networks.js';
import { PODMAN_DOMAIN, stableEngineId } from './podman.js';
import { compareVersions } from '../../runtime/text/versions.js';
import { formatFilters } from './resources.js';
import { readLines, formatTimeQuery } from './streams.js';
import { volumeCalls } from './volumes.js';
import { markHandled } from '../../runtime/ignore-error.js';

/** An engine without the swarm operations, which `swarm/swarm-engine.ts` adds, and without the client's settings. */
export type LocalEngine = Omit<Engine, 'swarm' | 'readProxies'>;

interface DockerInfo {
  readonly ID: string;
  readonly Name: string;
  readonly DockerRootDir: string;
  readonly SystemTime: string;
  /** Only a manager knows the number of hosts. */
  readonly Swarm?: { readonly NodeAddr?: string; readonly Nodes?: number };
}

export const createDockerEngine = (link: DockerLink, findCredentials: FindCredentials): LocalEngine => ({
  endpoint: link.endpoint,
  ...containerCalls(link),
  ...containerIoCalls(link),
  ...imageCalls(link, findCredentials),
  ...networkCalls(link),
  ...volumeCalls(link),

  async info() {
    const { Version, ApiVersion, Os, Arch } = await link.attempt('get its version', (docker) => docker.version());
    return { engineVersion: Version, apiVersion: ApiVersion, os: Os, architecture: Arch };
  },

  identify: () =>
    link.attempt('get its ID', async (docker) => {
      const { ID, Name, DockerRootDir, Swarm } = (await docker.info()) as DockerInfo;
      return {
        id: docker.isPodman ? stableEngineId(Name, DockerRootDir) : ID,
        name: Name,
        ...(Swarm?.NodeAddr && Swarm.Nodes !== 1 && { swarmAddress: Swarm.NodeAddr }),
      };
    }),

  createsDependenciesFirst: () => link.attempt('get its version', async (docker) => docker.isPodman),

  keepsLoopbackNameServers: () =>
    link.attempt('get its version', async (docker) => {
      if (docker.isPodman) return true;
      const { Version } = await docker.version();
      return compareVersions(Version, '23.0.2') >= 0;
    }),

  exposesLoopbackPorts: () => link.attempt('get its version', exposesLoopbackPorts),

  findContainerDomain: () =>
    link.attempt('get its version', async (docker) => (docker.isPodman ? PODMAN_DOMAIN : null)),

  readClock: async () =>
    Date.parse((await link.attempt<DockerInfo>('get its time', (docker) => docker.info())).SystemTime),

  events({ labels, signal, since, until }) {
    const action = 'follow events';
    const period: object = {
      ...(since && { since: formatTimeQuery(since) }),
      ...(until && { until: formatTimeQuery(until) }),
    };
    // Send the request immediately, so that no events are missed between this call and the first read.
    const response = link.attempt(action, (docker) =>
      docker.withSignal(signal).getEvents({ filters: formatFilters(labels), ...period }),
    );
    void markHandled(response);
    async function* read(): AsyncGenerator<EngineEvent, void, undefined> {
      for await (const line of readLines((await response) as AsyncIterable<Buffer>))
        yield toEngineEvent(JSON.parse(line) as EventMessage, line);
      if (until === undefined) throw Object.assign(new Error(), { code: 'ECONNRESET' });
    }
    return link.stream(action, signal, async () => read());
  },

  close: () => link.close(),
});
