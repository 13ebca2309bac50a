/** Derives the members of an ensemble from its record: ids, roles, names, ports, addresses. Pure. */
import { ALIAS_PORT, hasAlias } from './alias.js';
import { containerName } from './names.js';
import type { Settings } from './settings.js';
import type { Role } from '../../zookeeper/index.js';

export interface MemberEntry {
  readonly id: number;
  readonly role: Role;
}

/** The swarm host that a member is pinned to, because its data is there. */
export interface MemberHost {
  readonly id: string;
  readonly name: string;
  readonly address: string;
}

/** The hosts by member id. */
export type Hosts = Readonly<Record<number, MemberHost>>;

/** The desired state of a member. */
export interface DesiredMember extends MemberEntry {
  /** The name of the member's container, which is also its host name on the ensemble's network. */
  readonly container: string;
  /** The published client port. */
  readonly port: number;
  /**
   * The client port inside the member's container. It is the same as the published port (ADR 3), unless the
   * ensemble has an alias.
   */
  readonly internalPort: number;
  /** The member's host, set only on a swarm. The member then uses the host's name on the ensemble's network. */
  readonly host?: MemberHost;
}

/** The host ports by member id. */
export type Ports = Readonly<Record<number, number>>;

/** The members of an ensemble that was resized. Ids are never reused, so they cannot be derived from its size. */
export interface Membership {
  /** The members. During a resize, these are only the members that stay. */
  readonly members: readonly MemberEntry[];
  readonly nextId: number;
  /** The members that a resize adds. Empty unless one is in progress or was interrupted. */
  readonly joining: readonly MemberEntry[];
  /** The members that a resize removes. */
  readonly leaving: readonly MemberEntry[];
}

/** The parts of a record that determine its members. */
export interface MemberSource {
  readonly cluster: string;
  readonly settings: Pick<Settings, 'size' | 'observers' | 'alias'>;
  readonly ports: Ports;
  readonly hosts?: Hosts;
  readonly membership?: Membership;
}

/**
 * Returns the membership of an ensemble. If none is stored, it is derived from the settings: participants get the first
 * ids, and observers the following ones.
 */
export function membershipOf({ settings, membership }: Pick<MemberSource, 'settings' | 'membership'>): Membership {
  if (membership) return membership;
  const count = settings.size + settings.observers;
  const members = Array.from({ length: count }, (_, index): MemberEntry => {
    return { id: index + 1, role: index < settings.size ? 'participant' : 'observer' };
  });
  return { members, nextId: count + 1, joining: [], leaving: [] };
}

export const memberIds = (record: Pick<MemberSource, 'settings' | 'membership'>): number[] =>
  membershipOf(record).members.map(({ id }) => id);

/** Returns the port on which a member accepts clients inside its container. */
export const internalPortOf = ({ settings, ports }: Pick<MemberSource, 'settings' | 'ports'>, id: number): number =>
  hasAlias(settings) ? ALIAS_PORT : (ports[id] ?? 0);

export const desiredMember = (record: MemberSource, { id, role }: MemberEntry): DesiredMember => {
  const host = record.hosts?.[id];
  return {
    id,
    role,
    container: containerName(record.cluster, id),
    port: record.ports[id] ?? 0,
    internalPort: internalPortOf(record, id),
    ...(host && { host }),
  };
};

/** Returns the DNS names of a member on the ensemble's network. */
export const networkNames = ({ container }: DesiredMember, { alias }: Pick<Settings, 'alias'>): string[] => [
  container,
  ...alias,
];

export const desiredMembers = (record: MemberSource): DesiredMember[] =>
  membershipOf(record).members.map((entry) => desiredMember(record, entry));

/** Returns the lowest port of the members, which `--client-port` sets. */
export const firstPort = (record: MemberSource): number | undefined =>
  desiredMembers(record)
    .map(({ port }) => port)
    .sort((a, b) => a - b)[0];

export const QUORUM_PORT = 2888;
export const ELECTION_PORT = 3888;

/**
 * Formats the `server.N=` lines of an ensemble. The lines contain each member's name, never 0.0.0.0, because ZooKeeper
 * sends them to every server and client. On a swarm, the lines contain the name of the member's host instead, which is
 * valid both on the ensemble's network and outside it. The client address is then only a port, so the servers listen on
 * all their addresses.
 */
export function serverLines(members: readonly DesiredMember[], omitsClientPart = false): string[] {
  return members.map(({ id, role, container, port, host }) => {
    const clientAddress = host ? port : `${container}:${port}`;
    const clientPart = omitsClientPart ? '' : `;${clientAddress}`;
    return `server.${id}=${host?.name ?? container}:${QUORUM_PORT}:${ELECTION_PORT}:${role}${clientPart}`;
  });
}

/** Returns whether the ensemble is a single server that holds no elections. */
export const isStandalone = ({
  settings,
  membership,
}: {
  readonly settings: Settings;
  readonly membership?: Membership;
}): boolean => settings.size === 1 && settings.observers === 0 && !settings.growable && !membership;

/** The members' ports and, on a swarm, their hosts. */
export interface MemberLocations {
  readonly ports: Ports;
  readonly hosts?: Hosts;
}

/** Returns the name by which the other members know a member. */
export const serverName = ({ host, container }: Pick<DesiredMember, 'host' | 'container'>): string =>
  host?.name ?? container;

/**
 * Returns the list of servers that a member starts with. A joining member lists itself as an observer, so that several
 * new members cannot elect a leader among themselves.
 */
export const initialServerList = (member: DesiredMember, members: readonly DesiredMember[]): readonly DesiredMember[] =>
  members.some(({ id }) => id === member.id) ? members : [...members, { ...member, role: 'observer' }];
