/**
 * Plans a new member to replace one whose host is permanently lost. The new member gets its own id, so that the old
 * server cannot rejoin if its host comes back.
 */
import type { SwarmHost } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  membershipOf,
  desiredMembers,
  type MemberEntry,
  type Membership,
  type MemberLocations,
} from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { withExposedKeys } from '../model/rotation.js';
import { findLostHosts } from '../topology/lost-hosts.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { toMemberHost } from '../placement/choose-hosts.js';
import { refuseDataLoss } from './data-loss.js';
import type { UpRequest } from './up-request.js';

export interface HostReplacement {
  readonly next: Membership;
  readonly locations: MemberLocations;
}

/**
 * Returns the member on the lost host, or undefined if it has been replaced already. Throws `not-found` if the host has
 * no member, and `refused` if the ensemble does not run on a swarm.
 */
export function findMemberToReplace(
  record: EnsembleRecord,
  { from, to }: NonNullable<UpRequest['replaceHost']>,
): MemberEntry | undefined {
  const { cluster, hosts } = record;
  if (!hosts) throw new ZkdError('refused', `Ensemble "${cluster}" does not run on a swarm`, { details: { cluster } });
  const { members, leaving } = membershipOf(record);
  const old = findOnHost(record, [...members, ...leaving], from);
  // On a host with the same name, the member keeps its id; see `planReinstalledHost`.
  if ((!old || from === to) && findOnHost(record, members, to)) return undefined;
  if (!old) throw noMemberOnHostError(record, from);
  return old;
}

/** Returns the replacement that an earlier command has started on the new host, if there is one. */
export function findStartedReplacement(record: EnsembleRecord, to: string): HostReplacement | undefined {
  const { members, joining, leaving, nextId } = membershipOf(record);
  if (!findOnHost(record, joining, to)) return undefined;
  return { next: { members, joining, leaving, nextId }, locations: { ports: {} } };
}

/** Plans a member on the host `to` in place of `old`. Throws `not-found` or `refused` if that host cannot take it. */
export function planReplacement(
  record: EnsembleRecord,
  old: MemberEntry,
  to: string,
  swarmHosts: readonly SwarmHost[],
): HostReplacement {
  const { members, joining, leaving, nextId } = membershipOf(record);
  const isTaken = findOnHost(record, members, to) !== undefined;
  const host = requireFreeHost(record, swarmHosts, to, isTaken);
  return {
    next: {
      members: members.filter(({ id }) => id !== old.id),
      joining: [...joining, { id: nextId, role: old.role }],
      leaving: [...leaving.filter(({ id }) => id !== old.id), old],
      nextId: nextId + 1,
    },
    locations: { ports: { [nextId]: record.ports[old.id] ?? 0 }, hosts: { [nextId]: toMemberHost(host) } },
  };
}

function findOnHost({ hosts }: EnsembleRecord, members: readonly MemberEntry[], name: string): MemberEntry | undefined {
  return members.find(({ id }) => hosts?.[id]?.name === name);
}

/**
 * Returns the record that moves a member to a new host with the same name as its lost host, or undefined if that is not
 * requested. The member keeps its id, because servers reject two members with the same address.
 */
export function planReinstalledHost(
  { replaceHost }: UpRequest,
  observed: ObservedEnsemble,
): { readonly id: number; readonly record: EnsembleRecord } | undefined {
  const { name, record, hosts = [] } = observed;
  const lost = findLostHosts(observed);
  const lostHost = lost.find(({ host }) => host.name === replaceHost?.from && host.name === replaceHost.to);
  if (!record || !lostHost) return undefined;
  const host = toMemberHost(requireFreeHost(record, hosts, lostHost.host.name, false));
  const lostVoters = lost.map(({ member }) => member).filter(({ role }) => role === 'participant');
  refuseDataLoss(name, desiredMembers(record), lostVoters);
  const { id } = lostHost.member;
  const moved = { ...record, hosts: { ...record.hosts, [id]: host }, revision: record.revision + 1 };
  return { id, record: withExposedKeys(moved) };
}

function requireFreeHost(
  { cluster }: EnsembleRecord,
  swarmHosts: readonly SwarmHost[],
  name: string,
  isTaken: boolean,
): SwarmHost {
  const candidates = swarmHosts.filter((host) => host.name === name);
  const host = candidates.find(({ unavailableReason }) => unavailableReason === null) ?? candidates[0];
  if (!host) throw new ZkdError('not-found', `The swarm has no host "${name}"`, { suggestions: [cmd`docker node ls`] });
  if (host.unavailableReason === null && !isTaken) return host;
  const reason = isTaken ? 'it already has one' : `it is ${host.unavailableReason}`;
  throw new ZkdError('refused', `Host ${name} cannot take a member: ${reason}`, {
    suggestions: [cmd`docker node ls`],
    details: { cluster, host: name },
  });
}

const noMemberOnHostError = ({ cluster, hosts = {} }: EnsembleRecord, from: string): ZkdError =>
  new ZkdError('not-found', `Ensemble "${cluster}" has no member on host "${from}"`, {
    suggestions: [cmd`zkd cluster ps ${cluster}`],
    details: { cluster, hosts: Object.values(hosts).map(({ name }) => name) },
  });
