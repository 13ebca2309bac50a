/**
 * Plans to add and remove members. The intended change is saved first, so that any later `up` can finish it if it is
 * interrupted. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  membershipOf,
  desiredMember,
  desiredMembers,
  type MemberEntry,
  type Membership,
  type MemberLocations,
  type DesiredMember,
} from '../model/members.js';
import type { Role } from '../../zookeeper/index.js';
import { networkName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { withExposedKeys } from '../model/rotation.js';
import type { ExplicitSettings } from '../model/settings.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { Operation, OperationPlan } from './operations.js';

/** The numbers of voters and observers that the user requested. */
export type RequestedSize = Pick<ExplicitSettings, 'size' | 'observers'>;

/**
 * Decides which members join and which leave, or returns undefined if nothing has to change. `listed` has the ids in
 * the current server list, which show how far an interrupted change got. The members with the highest ids leave.
 */
export function changeMembership(
  record: EnsembleRecord,
  requested: RequestedSize,
  listed: ReadonlySet<number>,
): Membership | undefined {
  const current = membershipOf(record);
  const voters = resizeRole(current, 'participant', requested.size, listed);
  const observers = resizeRole({ ...current, nextId: voters.nextId }, 'observer', requested.observers, listed);
  const next = {
    members: [...voters.members, ...observers.members],
    nextId: observers.nextId,
    joining: [...voters.joining, ...observers.joining],
    leaving: [...voters.leaving, ...observers.leaving],
  };
  return isChanging(current) || isChanging(next) ? next : undefined;
}

const isChanging = ({ joining, leaving }: Membership): boolean => joining.length + leaving.length > 0;

/** Decides which members of one role stay, join and leave. */
function resizeRole(
  { members, joining, leaving, nextId }: Membership,
  role: Role,
  requestedCount: number | undefined,
  listed: ReadonlySet<number>,
): Membership {
  const isListed = ({ id }: MemberEntry): boolean => listed.has(id);
  const isUnlisted = ({ id }: MemberEntry): boolean => !listed.has(id);
  const withRole = (entries: readonly MemberEntry[]): MemberEntry[] =>
    entries.filter((member) => member.role === role).sort(byId);
  const count = requestedCount ?? withRole([...members, ...joining]).length;
  const current = [...withRole(members), ...withRole(leaving).filter(isListed)];
  const pending = [...withRole(joining).filter(isListed), ...withRole(joining).filter(isUnlisted)];
  const stayingMembers = current.slice(0, count);
  const resumed = pending.slice(0, count - stayingMembers.length);
  const missingCount = Math.max(0, count - stayingMembers.length - resumed.length);
  const added = Array.from({ length: missingCount }, (_, index): MemberEntry => ({ id: nextId + index, role }));
  return {
    members: stayingMembers,
    nextId: nextId + missingCount,
    joining: [...resumed, ...added],
    leaving: [...current.slice(count), ...pending.slice(resumed.length), ...withRole(leaving).filter(isUnlisted)],
  };
}

/** Returns the record with this membership. Its size counts only the members that stay throughout the change. */
function withMembership(
  record: EnsembleRecord,
  membership: Membership,
  { ports, hosts }: MemberLocations,
): EnsembleRecord {
  const count = (role: Role): number => membership.members.filter((member) => member.role === role).length;
  const settings = { ...record.settings, size: count('participant'), observers: count('observer') };
  return { ...record, settings, ports, ...(hosts && { hosts }), membership, revision: record.revision + 1 };
}

const byId = (a: MemberEntry, b: MemberEntry): number => a.id - b.id;

export interface ResizePlan extends OperationPlan {
  /** The ensemble after the change. */
  readonly result: EnsembleRecord;
  /**
   * The members that this change removes from the server list. Members that an earlier `up` started to remove are not
   * included.
   */
  readonly removed: readonly DesiredMember[];
  /** The only voter, if it runs in standalone mode and has to restart before others can join. */
  readonly restarted: DesiredMember | undefined;
}

export interface ResizeRequest {
  readonly observed: ObservedEnsemble;
  readonly record: EnsembleRecord;
  readonly next: Membership;
  /** The ports and hosts of the joining members. */
  readonly locations: MemberLocations;
  readonly listed: ReadonlySet<number>;
  readonly isStandalone: boolean;
}

/** Plans the operations that take the ensemble to the membership `next`. */
export function planResize(request: ResizeRequest): ResizePlan {
  const { observed, record, next, locations, listed, isStandalone } = request;
  const ports = { ...record.ports, ...locations.ports };
  const hosts = record.hosts && { ...record.hosts, ...locations.hosts };
  const isSaved = isDeepStrictEqual([record.membership, record.ports, record.hosts], [next, ports, hosts]);
  const planned = isSaved ? record : withMembership(record, next, { ports, hosts });
  const result = buildFinalRecord(planned, next);
  const members = desiredMembers(planned);
  const restarted = isStandalone && next.joining.length > 0 ? members[0] : undefined;
  const saved: Operation[] = isSaved
    ? []
    : [
        {
          key: 'save-plan',
          after: [],
          kind: 'record-change',
          record: planned,
          subject: 'which members join and leave',
        },
      ];
  const prepared = [...saved, ...planRestart(restarted, observed, keysOf(saved))];
  // Another zkd process may still be working on the change that this one cancels.
  const isOverriding = !isSaved && !isStandalone && isChanging(membershipOf(record));
  const operations = [...prepared, ...planJoinsAndRemovals(request, planned, keysOf(prepared), isOverriding)];
  return {
    record: planned,
    members,
    network: record.settings.network ?? networkName(record.cluster),
    operations: [
      ...operations,
      {
        key: 'save-result',
        after: keysOf(operations),
        kind: 'record-change',
        record: result,
        subject: 'the new members',
      },
    ],
    result,
    removed: toSortedMembers(planned, next.leaving).filter(({ id }) => listed.has(id) && !isLeaving(record, id)),
    restarted,
  };
}

const toSortedMembers = (record: EnsembleRecord, entries: readonly MemberEntry[]): DesiredMember[] =>
  entries.toSorted(byId).map((entry) => desiredMember(record, entry));

const isLeaving = (record: EnsembleRecord, id: number): boolean =>
  membershipOf(record).leaving.some((member) => member.id === id);

/** Returns the record after the change, without the ports and hosts of the members that have left. */
function buildFinalRecord(planned: EnsembleRecord, next: Membership): EnsembleRecord {
  const members = [...next.members, ...next.joining].sort(byId);
  const pickMembers = <T>(values: Readonly<Record<number, T>>): Readonly<Record<number, T>> =>
    Object.fromEntries(Object.entries(values).filter(([id]) => members.some((member) => member.id === Number(id))));
  const base = next.leaving.length > 0 ? withExposedKeys(planned) : planned;
  const locations = { ports: pickMembers(planned.ports), hosts: planned.hosts && pickMembers(planned.hosts) };
  return withMembership(base, { members, nextId: next.nextId, joining: [], leaving: [] }, locations);
}

/** Plans to start and add the joining members, and then to remove the leaving members and their containers. */
function planJoinsAndRemovals(
  { observed, record, next, listed }: ResizeRequest,
  planned: EnsembleRecord,
  after: string[],
  isOverriding: boolean,
): Operation[] {
  const joining = toSortedMembers(planned, next.joining);
  const leaving = toSortedMembers(planned, next.leaving);
  const returning = next.members
    .filter(({ id }) => isOverriding && isLeaving(record, id))
    .map((entry) => desiredMember(planned, entry));
  const joins = joining.flatMap((member) => planJoin(member, observed, listed, after));
  const addition = planServerChange('add', [...returning, ...joining], [...after, ...keysOf(joins)], isOverriding);
  const removalOverrides = isOverriding && addition.length === 0;
  const removal = planServerChange('remove', leaving, [...after, ...keysOf(addition)], removalOverrides);
  const retirements = leaving.flatMap((member) => planRetirement(member, observed, keysOf(removal)));
  return [...joins, ...addition, ...removal, ...retirements];
}

function planRestart(member: DesiredMember | undefined, { members }: ObservedEnsemble, after: string[]): Operation[] {
  const old = member && members.get(member.id);
  if (!old) return [];
  const position = 'the only voter; new members can join only after this restart';
  return [{ key: `restart-${member.id}`, after, kind: 'restart-member', member, old, isHealthy: true, position }];
}

/** Plans to create and start a member that is not in the server list yet. */
function planJoin(
  member: DesiredMember,
  { members }: ObservedEnsemble,
  listed: ReadonlySet<number>,
  after: string[],
): Operation[] {
  const existing = members.get(member.id);
  const key = `create-${member.id}`;
  if (listed.has(member.id)) {
    if (existing?.container.state !== 'exited') return [];
    return [{ key: `start-${member.id}`, after, kind: 'start-member', member, cause: 'it is already a member' }];
  }
  const created: Operation[] = [];
  if (!existing) created.push({ key, after, kind: 'create-member', member, cause: 'joins the ensemble' });
  else if (existing.container.state === 'created')
    created.push({ key, after, kind: 'replace-member', member, old: existing, cause: 'never started' });
  return [...created, { key: `join-${member.id}`, after: [...after, ...keysOf(created)], kind: 'join-member', member }];
}

const planServerChange = (
  action: 'add' | 'remove',
  members: readonly DesiredMember[],
  after: string[],
  isOverriding: boolean,
): Operation[] =>
  members.length === 0 ? [] : [{ key: action, after, kind: 'change-servers', action, members, isOverriding }];

function planRetirement(member: DesiredMember, { members }: ObservedEnsemble, after: string[]): Operation[] {
  const existing = members.get(member.id);
  return existing ? [{ key: `retire-${member.id}`, after, kind: 'retire-member', member, old: existing }] : [];
}

const keysOf = (operations: readonly Operation[]): string[] => operations.map(({ key }) => key);
