/** Determines the members of an observed ensemble and the addresses at which they can be reached now. */
import type { Engine, EngineEndpoint } from '../../engine/index.js';
import type { Address } from '../../zookeeper/index.js';
import { speaksTls } from '../model/security.js';
import { keysOf } from './security/keys.js';
import type { ObservedEnsemble, ObservedMember } from './observe.js';
import { hostOf, portOf, publishedBy, reachOf, unreachable } from './reach.js';
import type { Reach, Vantage } from '../topology/vantage.js';
import { portsInUse, readRecord, type EnsembleRecord } from '../model/record.js';
import { wantedMembers, internalPortOf, type WantedMember } from '../model/members.js';
import { DEFAULT_SETTINGS } from '../model/settings.js';
import { isIPv6 } from 'node:net';
import { containerName, networkName } from '../model/names.js';

/** Determines how zkd reaches an ensemble. Without a record, assumes the default settings. */
export function reachFrom(
  { endpoint }: Pick<Engine, 'endpoint'>,
  { name, record, ownContainer }: ObservedEnsemble,
): Reach {
  return reachOf({ endpoint, ownContainer }, publishedBy(name, record?.settings ?? DEFAULT_SETTINGS));
}

/**
 * Returns the address at which zkd reaches a member, or undefined if it cannot. Uses the labels of the member's own
 * container, because a settings change may not have reached it yet.
 */
export async function addressOf(
  engine: Engine,
  observed: ObservedEnsemble,
  member: WantedMember,
): Promise<Address | undefined> {
  const { id } = member;
  const record = readRecord(observed.members.get(id)?.container.labels ?? {}) ?? observed.record;
  const reach = reachFrom(engine, { ...observed, record });
  if (reach.kind === 'none') return undefined;
  const address = { host: hostOf(reach, member), port: record ? portOf(reach, record, id) : member.port };
  // Without keys the handshake fails, which is then the member's cause.
  return speaksTls(observed.record) ? { ...address, tls: (await keysOf(engine, observed))?.tls ?? {} } : address;
}

/** Exit 6 if zkd cannot reach the members, for commands that must query them before changing anything. */
export function refuseBlind(engine: Pick<Engine, 'endpoint'>, observed: ObservedEnsemble): void {
  const reach = reachFrom(engine, observed);
  if (reach.kind === 'none') throw unreachable(observed.name, reach);
}

/** The record with the ports at which the members can be reached now: a settings change may not have reached all. */
export const recordInUse = ({ record, members }: ObservedEnsemble): EnsembleRecord | undefined =>
  record && {
    ...record,
    ports: portsInUse(
      record,
      Array.from(members.values(), ({ container }) => container),
    ),
  };

/**
 * Returns the record that determines a member's addresses now. A member listens on the port of the aliases only after
 * its container has been replaced.
 */
export function recordOfMember(inUse: EnsembleRecord, member: ObservedMember | undefined): EnsembleRecord {
  const own = member && readRecord(member.container.labels);
  return own ? { ...inUse, settings: { ...inUse.settings, alias: own.settings.alias } } : inUse;
}

/** Returns the members the ensemble should have according to its record. */
export function membersOf(observed: ObservedEnsemble): WantedMember[] {
  return observed.record ? wantedMembers(observed.record) : [];
}

/** The address at which zkd reaches a member, or the published one if it cannot. */
export function externalAddress(vantage: Vantage, record: EnsembleRecord, id: number): string {
  const container = containerName(record.cluster, id);
  const reach = reachOf(vantage, publishedBy(record.cluster, record.settings));
  const host = hostOf(reach, { container, ...(record.hosts?.[id] && { host: record.hosts[id] }) });
  return `${isIPv6(host) ? `[${host}]` : host}:${portOf(reach, record, id)}`;
}

export const internalAddress = (record: EnsembleRecord, id: number): string =>
  `${record.hosts?.[id]?.name ?? containerName(record.cluster, id)}:${internalPortOf(record, id)}`;

/** The fields of the `Cluster` document that do not depend on the servers' state. */
export interface ClusterAddresses {
  readonly name: string;
  readonly size: number;
  readonly image: string;
  readonly network: string;
  readonly connect: string;
  readonly internalConnect: string;
}

/** Describes the parts that do not depend on the servers' state. */
export function describeAddresses(observed: ObservedEnsemble, endpoint: EngineEndpoint): ClusterAddresses {
  const record = recordInUse(observed);
  if (!record) throw new TypeError(`Ensemble "${observed.name}" has no record to describe`);
  const ids = membersOf({ ...observed, record }).map(({ id }) => id);
  const vantage = { endpoint, ownContainer: observed.ownContainer };
  const recordOf = (id: number): EnsembleRecord => recordOfMember(record, observed.members.get(id));
  return {
    name: record.cluster,
    size: record.settings.size,
    image: record.image.used,
    network: record.settings.network ?? networkName(record.cluster),
    connect: ids.map((id) => externalAddress(vantage, recordOf(id), id)).join(','),
    internalConnect: ids.map((id) => internalAddress(recordOf(id), id)).join(','),
  };
}
