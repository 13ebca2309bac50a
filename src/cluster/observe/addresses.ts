/** Determines the members of an observed ensemble and the addresses at which they can be reached now. */
import type { Engine, EngineEndpoint } from '../../engine/index.js';
import type { Address } from '../../zookeeper/index.js';
import { usesTls } from '../model/security.js';
import { loadKeys } from './security/keys.js';
import type { ObservedEnsemble, ObservedMember } from './observe.js';
import { hostOf, portOf, publishedEndpointOf, reachabilityOf, unreachableError } from './reachability.js';
import type { Reachability, ClientLocation } from '../topology/client-location.js';
import { portsInUse, readRecord, type EnsembleRecord } from '../model/record.js';
import { desiredMembers, internalPortOf, type DesiredMember } from '../model/members.js';
import { findUnappliedFlags } from '../model/ignored-settings.js';
import { DEFAULT_SETTINGS, SETTINGS } from '../model/settings.js';
import { isIP } from 'node:net';
import { adminPortOf, INTERNAL_ADMIN_PORT } from '../model/admin-server.js';
import { containerName, networkName } from '../model/names.js';
import type { ClusterAddresses } from '../../servers/health/index.js';

/** Determines how zkd reaches an ensemble. Without a record, assumes the default settings. */
export function ensembleReachability(
  { endpoint }: Pick<Engine, 'endpoint'>,
  { name, record, ownContainer }: ObservedEnsemble,
): Reachability {
  return reachabilityOf({ endpoint, ownContainer }, publishedEndpointOf(name, record?.settings ?? DEFAULT_SETTINGS));
}

/**
 * Returns the address at which zkd reaches a member, or undefined if zkd cannot reach it. Uses the labels of the
 * member's own container, because a change of the settings may not have reached that container yet.
 */
export async function addressOf(
  engine: Engine,
  observed: ObservedEnsemble,
  member: DesiredMember,
): Promise<Address | undefined> {
  const { id } = member;
  const record = readRecord(observed.members.get(id)?.container.labels ?? {}) ?? observed.record;
  const reachability = ensembleReachability(engine, { ...observed, record });
  if (reachability.kind === 'none') return undefined;
  const address = { host: hostOf(reachability, member), port: record ? portOf(reachability, record, id) : member.port };
  // Without keys the handshake fails, which is then reported as the member's problem.
  return usesTls(observed.record) ? { ...address, tls: (await loadKeys(engine, observed))?.tls ?? {} } : address;
}

/** Throws `zookeeper-unavailable` if zkd cannot reach the members, which some commands must query before a change. */
export function assertReachable(engine: Pick<Engine, 'endpoint'>, observed: ObservedEnsemble): void {
  const reachability = ensembleReachability(engine, observed);
  if (reachability.kind === 'none') throw unreachableError(observed.name, reachability);
}

/** Returns the record with the ports that the members use now. A change of ports may not have reached all of them. */
export const recordInUse = ({ record, members }: ObservedEnsemble): EnsembleRecord | undefined =>
  record && {
    ...record,
    ports: portsInUse(
      record,
      Array.from(members.values(), ({ container }) => container),
    ),
  };

/**
 * Returns the record that determines a member's current addresses. The aliases and the admin port are taken from the
 * member's own container, because they take effect only after that container has been replaced.
 */
export function recordOfMember(inUse: EnsembleRecord, member: ObservedMember | undefined): EnsembleRecord {
  const memberRecord = member && readRecord(member.container.labels);
  if (!memberRecord) return inUse;
  const { alias } = memberRecord.settings;
  const isUnapplied = findUnappliedFlags(member.details).includes(SETTINGS.adminPort.flag);
  const adminPort = isUnapplied ? null : memberRecord.settings.adminPort;
  return { ...inUse, settings: { ...inUse.settings, alias, adminPort } };
}

/** Returns the members the ensemble should have according to its record. */
export function membersOf(observed: ObservedEnsemble): DesiredMember[] {
  return observed.record ? desiredMembers(observed.record) : [];
}

/** Returns the address at which zkd reaches a member, or the published address if zkd cannot reach it. */
export function externalAddress(location: ClientLocation, record: EnsembleRecord, id: number): string {
  const reachability = reachabilityOf(location, publishedEndpointOf(record.cluster, record.settings));
  return `${formatHost(reachability, record, id)}:${portOf(reachability, record, id)}`;
}

/** Returns the URL of a member's AdminServer, or undefined if the ensemble does not publish it. */
export function adminUrlOf(location: ClientLocation, record: EnsembleRecord, id: number): string | undefined {
  const hostPort = adminPortOf(record.settings, id);
  if (hostPort === undefined) return undefined;
  const reachability = reachabilityOf(location, publishedEndpointOf(record.cluster, record.settings));
  const port = reachability.kind === 'internal' ? INTERNAL_ADMIN_PORT : hostPort;
  return `http://${formatHost(reachability, record, id)}:${port}/commands`;
}

function formatHost(reachability: Reachability, record: EnsembleRecord, id: number): string {
  const container = containerName(record.cluster, id);
  const host = hostOf(reachability, { container, ...(record.hosts?.[id] && { host: record.hosts[id] }) });
  // For an IPv4 address, `isIP` does not compile the pattern of IPv6, which takes several milliseconds.
  return isIP(host) === 6 ? `[${host}]` : host;
}

export const internalAddress = (record: EnsembleRecord, id: number): string =>
  `${record.hosts?.[id]?.name ?? containerName(record.cluster, id)}:${internalPortOf(record, id)}`;

/** Returns the fields of the `Cluster` document that do not depend on the servers' state. */
export function describeAddresses(observed: ObservedEnsemble, endpoint: EngineEndpoint): ClusterAddresses {
  const record = recordInUse(observed);
  if (!record) throw new TypeError(`Ensemble "${observed.name}" has no record to describe`);
  const ids = membersOf({ ...observed, record }).map(({ id }) => id);
  const location = { endpoint, ownContainer: observed.ownContainer };
  const recordOf = (id: number): EnsembleRecord => recordOfMember(record, observed.members.get(id));
  return {
    name: record.cluster,
    size: record.settings.size,
    image: record.image.used,
    network: record.settings.network ?? networkName(record.cluster),
    connect: ids.map((id) => externalAddress(location, recordOf(id), id)).join(','),
    internalConnect: ids.map((id) => internalAddress(recordOf(id), id)).join(','),
  };
}
