/** Identifies the container or pod that owns a session. Pure. */
import { formatDurationMs } from '../../runtime/text/quantities.js';
import type { ClientPods } from '../access/index.js';
import type { ClientContainer, Clients } from './clients.js';
import type { DeclaredOwner, Owner, OwnerContainer } from './owner.js';
import type { MemberConnection, SessionsView } from './read-sessions.js';
import { isLoopback } from '../../runtime/loopback.js';

/**
 * The engine records the start of a container slightly late, so a container's first connection can seem older than the
 * container.
 */
const START_TOLERANCE_MS = 1000;

/** Returns the owner of a session. `clients` is undefined if no engine was available. */
export function identifyOwner(
  session: string | null,
  declared: DeclaredOwner | null,
  view: SessionsView,
  clients: Clients | undefined,
): Owner {
  const connection = session === null ? undefined : view.connections.get(session);
  const details = { address: connection?.address ?? null, member: connection?.member ?? null, declared };
  const jobContainer = clients?.containers.find(({ name }) => name === declared?.jobContainer);
  if (jobContainer) {
    const cause = connection ? null : explainMissingConnection(session, view);
    return { ...details, container: toOwner(jobContainer), pod: null, certainty: 'declared', cause };
  }
  if (connection) {
    const proxy = declared && clients && findProxy(connection, declared, clients);
    const observed = proxy ? unknownOwner(`it connects through ${proxy}`) : identifyConnection(connection, clients);
    return { ...details, ...withDeclared(observed, declared, clients) };
  }
  const unidentified = unknownOwner(explainMissingConnection(session, view));
  // If the session certainly has no connection, what the client wrote about itself may be out of date.
  if (view.isComplete) return { ...details, ...unidentified };
  return { ...details, ...withDeclared(unidentified, declared, clients) };
}

type Identification = Pick<Owner, 'container' | 'pod' | 'certainty' | 'cause'>;

const unknownOwner = (cause: string | null): Identification => ({
  container: null,
  pod: null,
  certainty: 'unknown',
  cause,
});

const gatewayOwner = (cause: string): Identification => ({ container: null, pod: null, certainty: 'gateway', cause });

export function identifyConnection(
  { address, establishedAtMs }: Pick<MemberConnection, 'address' | 'establishedAtMs'>,
  clients: Clients | undefined,
): Identification {
  if (!clients) return unknownOwner('no container engine was queried');
  const ip = hostOf(address);
  if (clients.kubernetes) return identifyPod(ip, establishedAtMs, clients.kubernetes);
  const container = clients.containers.filter(isRunning).find(({ addresses }) => addresses.includes(ip));
  if (!container) {
    if (isLoopback(ip))
      return gatewayOwner("a process in the server's container or on its host, such as a relay or a tunnel");
    if (clients.gateways.includes(ip))
      return gatewayOwner('a process on the host, or a client that connects through a published port');
    return unknownOwner(`no container of this engine has the address ${ip}`);
  }
  if (
    establishedAtMs !== null &&
    container.startedAtMs !== null &&
    container.startedAtMs > establishedAtMs + START_TOLERANCE_MS
  ) {
    return unknownOwner(`"${container.name}" has the address now, but was started after the connection was made`);
  }
  const sharing = listSharing(container, clients);
  if (sharing.length === 0) return { container: toOwner(container), pod: null, certainty: 'exact', cause: null };
  const names = sharing.map(({ name }) => `"${name}"`).join(', ');
  return {
    container: toOwner(container),
    pod: null,
    certainty: 'shared-namespace',
    cause: `or ${names}, in the same network namespace`,
  };
}

const isRunning = ({ state }: ClientContainer): boolean => state === 'running' || state === 'paused';

/** Returns the running containers that use the network of this one. */
const listSharing = ({ id, name }: OwnerContainer, { containers }: Clients): ClientContainer[] =>
  containers
    .filter(isRunning)
    .filter(({ networkOf }) => networkOf !== null && (networkOf === name || id.startsWith(networkOf)));

/** Names the container or pod that a connection comes from, if its client has declared that it runs elsewhere. */
function findProxy(connection: MemberConnection, declared: DeclaredOwner, clients: Clients): string | undefined {
  const { container, pod } = identifyConnection(connection, clients);
  if (pod) {
    const hostname = clients.kubernetes?.pods.get(hostOf(connection.address))?.hostname;
    return isOtherHost(declared, hostname) ? `pod ${pod.namespace}/${pod.name}` : undefined;
  }
  if (!container) return undefined;
  const hostname = clients.containers.find(({ id }) => id === container.id)?.hostname;
  const isOtherContainer = [container, ...listSharing(container, clients)].every(({ id }) => id !== declared.container);
  const isElsewhere = declared.container === null ? isOtherHost(declared, hostname) : isOtherContainer;
  return isElsewhere ? `"${container.name}"` : undefined;
}

/** Returns whether both host names are known, and differ. The declared one may include the domain. */
function isOtherHost({ host }: DeclaredOwner, hostname: string | null | undefined): boolean {
  if (!host || !hostname) return false;
  return host !== hostname && !host.startsWith(`${hostname}.`);
}

function identifyPod(ip: string, establishedAtMs: number | null, { pods, limitation }: ClientPods): Identification {
  if (isLoopback(ip)) return unknownOwner("a port-forward, or a process in the server's pod");
  const pod = pods.get(ip);
  if (!pod) return unknownOwner(limitation ?? `no pod has ${ip} as its own address`);
  const { namespace, name, startedAtMs } = pod;
  if (establishedAtMs !== null && startedAtMs > establishedAtMs + START_TOLERANCE_MS)
    return unknownOwner(`pod ${namespace}/${name} has the address now, but was started after the connection was made`);
  return { container: null, pod: { namespace, name }, certainty: 'exact', cause: null };
}

function explainMissingConnection(session: string | null, view: SessionsView): string | null {
  if (session === null) return 'no session: the node stays until somebody removes it';
  if (!view.isComplete) {
    const [first] = view.failures;
    // These causes are the same for all sessions, so a single warning reports them.
    if (first?.isRejected || view.balancers) return null;
    return first
      ? `${first.server} did not list its connections: ${first.cause}`
      : 'not every member was queried for its connections';
  }
  const expiry = view.expiries.get(session);
  const remainingMs = expiry === undefined ? view.timeouts.get(session) : Math.max(0, expiry - view.nowMs);
  if (remainingMs === undefined && !view.timeouts.has(session))
    return view.hasAllSessions ? 'the session has ended' : 'it has no connection';
  const remaining = typeof remainingMs === 'number' ? formatDurationMs(remainingMs) : 'the session timeout';
  return `disconnected, expires within ${remaining}`;
}

/** Uses what the client wrote about itself if its connection does not identify its container or pod. */
function withDeclared(
  observed: Identification,
  declared: DeclaredOwner | null,
  clients: Clients | undefined,
): Identification {
  if (observed.pod || observed.container) return observed;
  const id = declared?.container ?? null;
  if (id === null)
    return observed.certainty === 'unknown' && declared ? { ...observed, certainty: 'declared' } : observed;
  const container = clients?.containers.find((candidate) => candidate.id === id);
  return { ...observed, container: container ? toOwner(container) : null, certainty: 'declared' };
}

const toOwner = ({ id, name, image, service, state }: ClientContainer): OwnerContainer => ({
  id,
  name,
  image,
  service,
  state,
});

/** Returns the host of `ip:port`. An IPv4 address in IPv6 form is returned as IPv4. */
export function hostOf(address: string): string {
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1');
  return host.replace(/^(0:0:0:0:0:ffff:|::ffff:)(?=\d+\.)/i, '');
}
