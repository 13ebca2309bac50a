/** The Docker engine calls that describe the engine itself. /info and /version take far longer than a list does. */
import { compareVersions } from '../../runtime/text/versions.js';
import type { Engine } from '../engine.js';
import type { DockerClient } from './client.js';
import type { DockerLink } from './link.js';
import { exposesLoopbackPorts, type HostInfo } from './loopback-ports.js';
import { PODMAN_DOMAIN, stableEngineId } from './podman.js';
import { SharedResponse } from './shared-response.js';

type FactCalls = Pick<
  Engine,
  | 'info'
  | 'identify'
  | 'createsDependenciesFirst'
  | 'reachesTmpfs'
  | 'keepsLoopbackNameServers'
  | 'exposesLoopbackPorts'
  | 'findContainerDomain'
  | 'readClock'
>;

type DockerVersion = Awaited<ReturnType<DockerClient['version']>>;

interface DockerInfo extends HostInfo {
  readonly ID: string;
  readonly DockerRootDir: string;
  readonly SystemTime: string;
  /** Only a manager knows the number of hosts. */
  readonly Swarm?: { readonly NodeAddr?: string; readonly Nodes?: number };
}

export function factCalls(link: DockerLink): FactCalls {
  const info = new SharedResponse<DockerInfo>(() => link.listSockets());
  const version = new SharedResponse<DockerVersion>(() => link.listSockets());
  const readInfo = (docker: DockerClient): Promise<DockerInfo> => info.get(() => docker.info());
  const readVersion = (docker: DockerClient): Promise<DockerVersion> => version.get(() => docker.version());
  return {
    async info() {
      const { Version, ApiVersion, Os, Arch } = await link.attempt('get its version', (docker) =>
        version.refresh(() => docker.version()),
      );
      return { engineVersion: Version, apiVersion: ApiVersion, os: Os, architecture: Arch };
    },

    identify: () =>
      link.attempt('get its ID', async (docker) => {
        const { ID, Name, DockerRootDir, Swarm } = await readInfo(docker);
        return {
          id: docker.isPodman ? stableEngineId(Name, DockerRootDir) : ID,
          name: Name,
          ...(Swarm?.NodeAddr && Swarm.Nodes !== 1 && { swarmAddress: Swarm.NodeAddr }),
        };
      }),

    createsDependenciesFirst: () => link.attempt('get its version', async (docker) => docker.isPodman),

    reachesTmpfs: () => link.attempt('get its version', async (docker) => docker.isPodman),

    keepsLoopbackNameServers: () =>
      link.attempt('get its version', async (docker) => {
        if (docker.isPodman) return true;
        const { Version } = await readVersion(docker);
        return compareVersions(Version, '23.0.2') >= 0;
      }),

    exposesLoopbackPorts: () =>
      link.attempt('get its version', (docker) =>
        exposesLoopbackPorts({
          isPodman: docker.isPodman,
          version: () => readVersion(docker),
          info: () => readInfo(docker),
        }),
      ),

    findContainerDomain: () =>
      link.attempt('get its version', async (docker) => (docker.isPodman ? PODMAN_DOMAIN : null)),

    async readClock() {
      const { SystemTime } = await link.attempt('get its time', (docker) => info.refresh(() => docker.info()));
      return Date.parse(SystemTime);
    },
  };
}
