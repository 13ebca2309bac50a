/**
 * The interface to container engines, and the only function that opens one. Importing it is cheap: the adapter and its
 * client library load when an engine is opened. Other modules import only from this file.
 */
import { remoteHostOf, resolveEndpoint } from './endpoint.js';
import type { EndpointOptions, EngineConnection } from './endpoint.js';
import type { Engine } from './engine.js';
import { readProxies } from './proxies.js';
import { thisMachine } from './this-machine.js';
import { ignoreError } from '../runtime/ignore-error.js';

export type * from './engine.js';
export { isHostUnavailable, type SwarmHost, type SwarmPlacement } from './swarm/placement.js';
export { COMPOSE_LABEL, isOneOff } from './compose-labels.js';
export { composeCommand, composeServiceOf, zkdComposeUp, type ComposeService } from './compose-service.js';
export { readLogHead } from './log-head.js';
export { readConnections } from './connections.js';
export {
  describeState,
  dnsNamesOf,
  explicitAliases,
  isAnonymousVolume,
  isUp,
  restartHistoryOf,
  uptimeMsOf,
} from './container-state.js';
export type { EndpointOptions } from './endpoint.js';
export { guardChanges } from './guard-changes.js';
export { findLastExitCode } from './last-exit.js';
export { readLogFrom } from './log-reader.js';
export { readLogTail } from './log-tail.js';

/**
 * Opens the engine that the options, the environment and the docker configuration select. This does not connect yet, so
 * the first call, such as `info()`, shows whether the engine responds. Only a comma-separated list of engines is probed
 * at once. The caller has to close the engine. Throws a ZkdError `usage` if no engine can be determined.
 */
export async function openEngine(options: EndpointOptions = {}): Promise<Engine> {
  const { dockerHost, context } = options;
  if (dockerHost?.includes(','))
    return openFirstAvailable(dockerHost.split(',').map((choice) => ({ ...options, dockerHost: choice })));
  if (context?.includes(','))
    return openFirstAvailable(context.split(',').map((choice) => ({ ...options, context: choice })));
  return openSingleEngine(options);
}

/** Opens the first of several swarm managers that responds, because some of them may be down. */
async function openFirstAvailable(choices: readonly EndpointOptions[]): Promise<Engine> {
  const engines = await Promise.all(choices.map(openSingleEngine));
  const probes = engines.map((engine) => engine.swarm.listHosts().then(() => engine));
  const first = await Promise.any(probes).catch(ignoreError('The error of the first manager is reported instead'));
  await Promise.all(engines.filter((engine) => engine !== first).map((engine) => engine.close()));
  if (first) return first;
  // All probes have failed, so this rejects with the error of the first one.
  const [firstProbe] = probes;
  if (!firstProbe) throw new TypeError('No engine was specified');
  return await firstProbe;
}

async function openSingleEngine(options: EndpointOptions): Promise<Engine> {
  const machine = thisMachine();
  const connection = await withEffectiveHost(resolveEndpoint(options, machine));
  const { createSwarmEngine } = await import('./swarm/swarm-engine.js');
  const engine = createSwarmEngine(
    connection,
    async (reference, signal) => {
      const { findCredentials } = await import('./registry-credentials.js');
      return findCredentials(reference, machine, undefined, signal);
    },
    options.managerTimeoutMs,
  );
  return { ...engine, readProxies: () => Promise.resolve(readProxies(connection, machine)) };
}

/**
 * For an ssh endpoint, replaces a host alias with the real host name, because published ports are reached at that host.
 */
async function withEffectiveHost({ endpoint, transport }: EngineConnection): Promise<EngineConnection> {
  if (transport.kind !== 'ssh') return { endpoint, transport };
  const { resolveSshHost } = await import('./docker/ssh.js');
  return { endpoint: { ...endpoint, remoteHost: remoteHostOf(await resolveSshHost(transport)) }, transport };
}

export {
  CONTAINER_STATES,
  type ContainerDetails,
  type ContainerSpec,
  type ContainerSummary,
  type PortBinding,
} from './containers.js';
export type { ExecResult, FileEntry } from './container-io.js';
export { hasLostNetwork, startOnNetwork } from './reconnect.js';
export { describeKill, shutDownAndStart, shutDownContainer } from './shut-down.js';
export { PODMAN_DOMAIN } from './docker/podman.js';
