/** Finds the servers to query: the members of an ensemble that zkd manages, or the servers behind addresses. */
import type { Connection, DistinctServer } from '../connection/index.js';
import { describeState, type Engine } from '../engine/index.js';
import { hasReason, ZkdError } from '../errors.js';
import {
  parseConnectString,
  parseServerConfiguration,
  type Address,
  type FourLetterProbe,
} from '../zookeeper/index.js';
import { ignoreError } from '../runtime/ignore-error.js';

export interface Ensemble {
  readonly connection: Connection;
  /** Set if zkd manages the ensemble, and undefined for servers that are known only by their addresses. */
  readonly own: { readonly name: string; readonly engine: Engine } | undefined;
}

/** A server to query. */
export interface Target {
  /** The server's id, or null if it does not report one. */
  readonly id: number | null;
  /** `host:port` */
  readonly address: string;
  readonly server: Address;
  /** Why the address must not be queried, or null if it can be. */
  readonly unavailableReason: string | null;
  /** Whether successive connections reach different servers. */
  readonly isBalanced?: boolean;
  /** Whether the server had a quorum when it was found. Only set for a server that was found by its address. */
  readonly isServing?: boolean;
  /** The members that the server lists in `conf`, if allowed. Only set for a server that was found by its address. */
  readonly memberIds?: readonly number[];
  /** Why the query for the server's id failed. */
  readonly idError?: string;
}

const GRACE_PERIOD_MS = 2000;
const TLS_GRACE_PERIOD_MS = 4000;

/** Returns how long zkd waits for a slow server before it continues with the others. */
export const gracePeriodOf = ({ connection }: Ensemble): number =>
  connection.addresses.some(({ tls }) => tls) ? TLS_GRACE_PERIOD_MS : GRACE_PERIOD_MS;

export async function findTargets(ensemble: Ensemble, probe: FourLetterProbe, signal: AbortSignal): Promise<Target[]> {
  const { connection, own } = ensemble;
  if (own) return findMembers(own.engine, own.name);
  const options = { timeoutMs: gracePeriodOf(ensemble), signal };
  const identify = async (server: DistinctServer): Promise<FoundServer> => {
    const isServing = server.states.some((state) => state !== 'not-serving');
    const canIdentify = isServing && !server.isBalanced;
    const response = canIdentify
      ? await probe(server.address, 'conf', options).catch(ignoreError('The server is listed without its id'))
      : undefined;
    return { ...server, isServing, ...parseIds(response ?? '') };
  };
  const distinctServers = await connection.findServers(signal);
  const servers = await Promise.all(distinctServers.map(identify));
  return withoutSharedIds(withoutUnusedAddresses(servers).map(toTarget));
}

/** Queries the servers without an id once more, because {@link findTargets} does not wait for slow servers. */
export async function identifySlowTargets(
  targets: readonly Target[],
  probe: FourLetterProbe,
  options: Parameters<FourLetterProbe>[2],
): Promise<Target[]> {
  const identify = async (target: Target): Promise<Target> => {
    if (target.id !== null || target.isBalanced) return target;
    try {
      return { ...target, ...parseIds(await probe(target.server, 'conf', options)) };
    } catch (error) {
      if (!(error instanceof ZkdError)) throw error;
      return { ...target, idError: explainError(error) };
    }
  };
  return withoutSharedIds(await Promise.all(targets.map(identify)));
}

/** Removes each id that several servers report, because it identifies none of them. */
function withoutSharedIds(targets: readonly Target[]): Target[] {
  const isShared = (target: Target): boolean => targets.some((other) => other !== target && other.id === target.id);
  return targets.map((target) => (isShared(target) ? { ...target, id: null } : target));
}

interface FoundServer extends DistinctServer {
  readonly isServing: boolean;
  readonly id: number | null;
  /** The ids of all members, as this server lists them. */
  readonly memberIds: readonly number[];
}

function parseIds(configuration: string): Pick<FoundServer, 'id' | 'memberIds'> {
  const { serverId, servers } = parseServerConfiguration(configuration);
  // A standalone server reports the id 0, but `cluster status` shows it as member 1.
  const id = serverId === 0 && servers.size === 0 ? 1 : serverId;
  return { id, memberIds: [...servers.keys()] };
}

/** Drops the addresses of a DNS name that do not respond, if all members have responded at other addresses. */
function withoutUnusedAddresses(servers: readonly FoundServer[]): readonly FoundServer[] {
  const used = servers.filter(({ mayBeUnused }) => !mayBeUnused);
  const ids = used.map(({ id }) => id);
  const isComplete = used.every(({ id, memberIds }) => id !== null && memberIds.every((other) => ids.includes(other)));
  return isComplete ? used : servers;
}

function toTarget({ id, name, address, isBalanced, isServing, memberIds }: FoundServer): Target {
  return { id, address: name, server: address, unavailableReason: null, isBalanced, isServing, memberIds };
}

async function findMembers(engine: Engine, name: string): Promise<Target[]> {
  const { listMembers } = await import('../cluster/index.js');
  const members = await listMembers(engine, name);
  return members.flatMap(({ id, address, state }) => {
    // Another server may have taken the port of a stopped member. A member on a lost swarm host (`unavailable`) may
    // still be running, so it is queried.
    const hasPort = state === 'running' || state === 'unavailable';
    const unavailableReason = hasPort ? null : `its container ${describeState(state)}`;
    return parseConnectString(address).servers.map((server) => ({ id, address, server, unavailableReason }));
  });
}

/** Returns the targets with these ids, or all if there is no id. */
export function selectTargets(targets: readonly Target[], ids: readonly number[]): readonly Target[] {
  const missing = ids.find((id) => !targets.some((target) => target.id === id));
  if (missing !== undefined) throw noSuchMemberError(targets, missing);
  return targets.filter(({ id }) => ids.length === 0 || (id !== null && ids.includes(id)));
}

function noSuchMemberError(targets: readonly Target[], member: number): ZkdError {
  const unidentified = targets.filter(({ id }) => id === null).map(({ address }) => address);
  if (unidentified.length > 0) {
    const message = `Cannot determine which server is member ${member}: no id was reported by ${unidentified.join(', ')}`;
    const reasons = targets.flatMap(({ idError }) => idError ?? []);
    return new ZkdError('usage', [message, ...reasons].join('\n'), {
      suggestions: ['Omit --member, and pass only that server to --connect'],
    });
  }
  const ids = targets.map(({ id }) => id).join(', ');
  return new ZkdError('not-found', `Member ${member} does not exist: use one of ${ids}`, { details: { member } });
}

/** Returns the name of a server for messages. */
export const nameOf = ({ id, address }: Pick<Target, 'id' | 'address'>): string =>
  id === null ? address : `member ${id}`;

/** Returns the message of a failed query. For a timeout, it adds the flag that can help. */
export const explainError = (error: ZkdError): string =>
  hasReason(error, 'silent') ? `${error.message} (--timeout)` : error.message;

/** Returns the error of a server, prefixed with its name unless the error already starts with it. */
export function describeFailure(server: Pick<Target, 'id' | 'address'> & { readonly error: string | null }): string {
  const name = nameOf(server);
  const error = server.error ?? '';
  return error.startsWith(name) ? error : `${name}: ${error}`;
}
