/** Describes balancers for output, both human-readable and JSON. */
import { readConnections, type ContainerState, type Engine } from '../../engine/index.js';
import { hasReason, messageOf, type ZkdError } from '../../errors.js';
import type { CertificateSummary } from './model/certificate.js';
import type { HealthCheck } from './haproxy/checks.js';
import { PORT } from './model/names.js';
import { parseMemory } from './servers/hold.js';
import { readStateAfterChecks } from './haproxy/inside.js';
import { findLookupProblem, findNameServer } from './haproxy/name-server.js';
import { findBalancers, readSettings, type Balancer } from './observe.js';
import { slotsInUse, type RunningSlot } from './haproxy/running.js';
import { findServerContainers, type ServerContainers } from './servers/server-containers.js';
import { serverKey } from './servers/servers.js';
import { formatPublication, type Mode } from './model/settings.js';

/** The status of a server that HAProxy does not check, or whose check reaches another container. */
const LOST_STATUS = 'NOADDR';

export interface BalancerServer {
  /** The `address:port` to which HAProxy sends requests, or the last one if the container has stopped. */
  readonly server: string;
  /** The short id of the container, if it is on the balancer's network. */
  readonly container: string | null;
  /** Whether the server passes its health check, and its address belongs to no other container. */
  readonly up: boolean;
}

export interface BalancerSummary {
  readonly name: string;
  readonly service: string;
  readonly containerId: string;
  /** The state of the container, as the engine reports it. */
  readonly state: ContainerState;
  readonly mode: Mode;
  /** The published host address and port; null if the balancer is reachable only from its own network. */
  readonly publish: string | null;
  readonly network: string;
  readonly image: string;
  readonly checkPath: string | null;
  readonly checkHost: string;
  readonly checkStatus: string;
  readonly requestTimeoutMs: number;
  readonly sticky: boolean;
  readonly proxyProtocol: boolean;
  /** The certificate with which the balancer serves TLS; null without TLS. */
  readonly certificate: Pick<CertificateSummary, 'names' | 'expiresAt'> | null;
  /** Number of lines that the user has added to HAProxy's configuration. */
  readonly furtherLines: number;
  readonly holdMs: number;
  readonly slots: number;
  /** The number of servers that pass their health check; null if HAProxy does not respond. */
  readonly up: number | null;
  readonly total: number | null;
  /** Empty if HAProxy does not respond. */
  readonly servers: readonly BalancerServer[];
  /** The number of open connections to servers, including drained ones; null if unknown. */
  readonly connections: number | null;
  /** The result of each server's health check if no server is up; otherwise empty. */
  readonly failedChecks: readonly HealthCheck[];
  /** The number of servers that are no longer registered, but are kept for a while in case the registry has failed. */
  readonly held: number;
  /** The ensemble's name, or else the connection string. */
  readonly registry: string | null;
  readonly root: string;
  /** Why its servers do not follow their containers as they would after `lb sync`; otherwise null. */
  readonly lookupProblem: string | null;
  /** Why HAProxy's state is unknown; null if it is known. */
  readonly problem: string | null;
}

/**
 * Lists all balancers of an engine, sorted by name, including those whose HAProxy does not respond. Skips balancers
 * that are removed in the meantime. Also skips each balancer that a newer zkd created, and calls `onNewer` for it.
 */
export async function listBalancers(engine: Engine, onNewer: (error: ZkdError) => void): Promise<BalancerSummary[]> {
  return describeBalancers(engine, await findBalancers(engine, onNewer));
}

/** Leaves out a balancer that has been removed meanwhile. */
export async function describeBalancers(engine: Engine, balancers: readonly Balancer[]): Promise<BalancerSummary[]> {
  const described = balancers.map(async (balancer) => {
    try {
      return [await describeBalancer(engine, balancer)];
    } catch (error) {
      if (hasReason(error, 'no-such-container')) return [];
      throw error;
    }
  });
  return (await Promise.all(described)).flat();
}

export async function describeBalancer(engine: Engine, balancer: Balancer): Promise<BalancerSummary> {
  const { name, container, creation } = balancer;
  const [settings, { servers, failedChecks, held, lookupProblem, problem }, openConnections] = await Promise.all([
    readSettings(engine, balancer),
    queryHaproxy(engine, balancer),
    container.state === 'running' ? readConnections(engine, container.id) : undefined,
  ]);
  const { certificate } = settings;
  return {
    name,
    service: creation.service,
    containerId: container.id,
    state: container.state,
    mode: settings.mode,
    publish: creation.publish && formatPublication(creation.publish),
    network: creation.network,
    image: creation.image,
    checkPath: settings.checkPath,
    checkHost: settings.checkHost,
    checkStatus: settings.checkStatus,
    requestTimeoutMs: settings.requestTimeoutMs,
    sticky: settings.sticky,
    proxyProtocol: settings.proxyProtocol,
    certificate: certificate && { names: certificate.names, expiresAt: certificate.expiresAt },
    furtherLines: settings.furtherLines.length,
    holdMs: settings.holdMs,
    slots: settings.slots,
    up: servers?.filter(({ up }) => up).length ?? null,
    total: servers?.length ?? null,
    servers: servers ?? [],
    connections: openConnections?.filter(({ localPort }) => localPort !== PORT).length ?? null,
    failedChecks,
    held,
    registry: creation.registry.connect ?? creation.registry.cluster,
    root: creation.registry.root,
    lookupProblem,
    problem,
  };
}

interface HaproxyState {
  readonly servers: readonly BalancerServer[] | undefined;
  readonly failedChecks: readonly HealthCheck[];
  readonly held: number;
  readonly lookupProblem: string | null;
  readonly problem: string | null;
}

async function queryHaproxy(engine: Engine, { container, creation }: Balancer): Promise<HaproxyState> {
  const unknown = (problem: string): HaproxyState => ({
    servers: undefined,
    failedChecks: [],
    held: 0,
    lookupProblem: null,
    problem,
  });
  if (container.state !== 'running') return unknown(`the container is not running (${container.state})`);
  try {
    const { running, memory, failedChecks, configuration, resolvConf } = await readStateAfterChecks(
      engine,
      container.id,
    );
    if (!running) return unknown('HAProxy is not responding');
    const heldKeys = new Set(parseMemory(memory).flatMap(({ key, isHeld }) => (isHeld ? [key] : [])));
    const used = slotsInUse(running.slots);
    const held = used.filter((slot) => heldKeys.has(serverKey(slot))).length;
    const containers = await findServerContainers(engine, creation.network);
    const nameServer = findNameServer(resolvConf, creation.network, containers.hasOtherNetworks(container.id));
    const hasContainers = used.some((slot) => slot.container !== undefined);
    const lookupProblem = hasContainers ? findLookupProblem(configuration, nameServer) : null;
    return { ...describeServers(containers, used, failedChecks), held, lookupProblem, problem: null };
  } catch (error) {
    return unknown(messageOf(error));
  }
}

/** Describes the servers. HAProxy's health check alone is not enough, because another container may have passed it. */
function describeServers(
  containers: ServerContainers,
  slots: readonly RunningSlot[],
  checks: readonly HealthCheck[],
): Pick<HaproxyState, 'servers' | 'failedChecks'> {
  const isLost = (slot: RunningSlot): boolean => slot.isUnresolved || (!slot.isFixed && containers.isOutdated(slot));
  const servers = slots.map((slot) => ({
    server: serverKey(slot),
    container: slot.container ?? null,
    up: slot.isUp && !isLost(slot),
  }));
  if (servers.some(({ up }) => up)) return { servers, failedChecks: [] };
  const lost = slots.filter(isLost).map((slot) => ({
    server: serverKey(slot),
    status: LOST_STATUS,
    code: null,
    reason: `Container ${slot.container} no longer has this address`,
  }));
  const lostKeys = new Set(slots.filter((slot) => isLost(slot) && !slot.isUnresolved).map(serverKey));
  return { servers, failedChecks: [...checks.filter(({ server }) => !lostKeys.has(server)), ...lost] };
}

/**
 * Returns the networks that the balancer would have to join to reach its unreachable servers. A network is included if
 * one of its containers has the address of such a server.
 */
export async function findNetworksToJoin(
  engine: Engine,
  { failedChecks, network }: BalancerSummary,
): Promise<string[]> {
  const unreachableAddresses = failedChecks
    .filter(({ status }) => !status.startsWith('L7') && status !== LOST_STATUS)
    .map(({ server }) => server.replace(/:\d+$/, ''));
  if (unreachableAddresses.length === 0) return [];
  const containers = await engine.listContainers({});
  const names = containers
    .flatMap((container) => container.networks)
    .filter(({ name, address }) => name !== network && unreachableAddresses.includes(address))
    .map(({ name }) => name);
  return [...new Set(names)];
}
