/**
 * Plans to add members to an ensemble and to remove some. What is going to happen is saved first, so that any later
 * `up` finishes a change that was interrupted. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  membershipOf,
  desiredMember,
  desiredMembers,
  type MemberEntry,
  type Membership,
  type MemberLocations,
  type Role,
  type DesiredMember,
} from '../model/members.js';
import { networkName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { withExposedKeys } from '../model/rotation.js';
import type { ExplicitSettings } from '../model/settings.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { Operation, OperationPlan } from './operations.js';

/** The numbers of members that the user gave. */
export type RequestedSize = Pick<ExplicitSettings, 'size' | 'observers'>;

/**
 * Decides which members join and which leave; undefined if all is as it should be. `listed`: the ids in the
 * configuration that the servers use now, which tells how far an interrupted change got. Members with the highest ids
 * leave.
 */
export function changeMembership(
  record: EnsembleRecord,
  given: RequestedSize,
  listed: ReadonlySet<number>,
): Membership | undefined {
  const { members, joining, leaving, nextId } = membershipOf(record);
  const isListed = ({ id }: MemberEntry): boolean => listed.has(id);
  let nextFreeId = nextId;
  const choose = (role: Role, requestedCount: number | undefined): Omit<Membership, 'nextId'> => {
    const withRole = (some: readonly MemberEntry[]): MemberEntry[] =>
      some.filter((member) => member.role === role).sort((a, b) => a.id - b.id);
    const count = requestedCount ?? withRole([...members, ...joining]).length;
    const present = [...withRole(members), ...withRole(leaving.filter(isListed))];
    const pending = [...withRole(joining.filter(isListed)), ...withRole(joining.filter((member) => !isListed(member)))];
    const kept = present.slice(0, count);
    const chosen = pending.slice(0, count - kept.length);
    const missing = Math.max(0, count - kept.length - chosen.length);
    const added = Array.from({ length: missing }, (): MemberEntry => ({ id: nextFreeId++, role }));
    return {
      members: kept,
      joining: [...chosen, ...added],
      leaving: [
        ...present.slice(count),
        ...pending.slice(chosen.length),
        ...withRole(leaving).filter((m) => !isListed(m)),
      ],
    };
  };
  const parts = [choose('participant', given.size), choose('observer', given.observers)];
  const next = {
    members: parts.flatMap((part) => part.members),
    nextId: nextFreeId,
    joining: parts.flatMap((part) => part.joining),
    leaving: parts.flatMap((part) => part.leaving),
  };
  const isPending = joining.length + leaving.length > 0;
  return isPending || next.joining.length + next.leaving.length > 0 ? next : undefined;
}

/** The record with this membership; its size counts only those that stay members throughout a change. */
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
  /** Members in the servers' configuration that the change removes, and that no earlier `up` has begun to remove. */
  readonly removed: readonly DesiredMember[];
  /** The only voter runs in standalone mode, and has to restart before others can join. */
  readonly restarted: DesiredMember | undefined;
}

export interface ResizeRequest {
  readonly observed: ObservedEnsemble;
  readonly record: EnsembleRecord;
  readonly next: Membership;
  /** Those of joining members. */
  readonly places: MemberLocations;
  readonly listed: ReadonlySet<number>;
  readonly isStandalone: boolean;
}

export function planResize({ observed, record, next, places, listed, isStandalone }: ResizeRequest): ResizePlan {
  const before = membershipOf(record);
  const all = {
    ports: { ...record.ports, ...places.ports },
    hosts: record.hosts && { ...record.hosts, ...places.hosts },
  };
  const isSaved = isDeepStrictEqual([record.membership, record.ports, record.hosts], [next, all.ports, all.hosts]);
  const planned = isSaved ? record : withMembership(record, next, all);
  const settled: Membership = {
    members: [...next.members, ...next.joining].sort(byId),
    nextId: next.nextId,
    joining: [],
    leaving: [],
  };
  const ofMembers = <T>(some: Readonly<Record<number, T>>): Readonly<Record<number, T>> =>
    Object.fromEntries(
      Object.entries(some).filter(([id]) => settled.members.some((member) => member.id === Number(id))),
    );
  const result = withMembership(next.leaving.length > 0 ? withExposedKeys(planned) : planned, settled, {
    ports: ofMembers(all.ports),
    hosts: all.hosts && ofMembers(all.hosts),
  });
  const members = desiredMembers(planned);
  const [joining, leaving] = [next.joining, next.leaving].map((some) =>
    [...some].sort(byId).map((entry) => desiredMember(planned, entry)),
  ) as [DesiredMember[], DesiredMember[]];
  const restarted = isStandalone && joining.length > 0 ? members[0] : undefined;
  const saved: Operation[] = isSaved
    ? []
    : [{ key: 'save-plan', after: [], kind: 'record-change', record: planned, what: 'which members join and leave' }];
  const prepared = [...saved, ...planRestart(restarted, observed, keysOf(saved))];
  const joined = joining.flatMap((member) => planJoin(member, observed, listed, keysOf(prepared)));
  // Another zkd may still be working on the change that this one calls off.
  const isOverriding = !isSaved && !isStandalone && before.joining.length + before.leaving.length > 0;
  const isReturning = ({ id }: MemberEntry): boolean => isOverriding && before.leaving.some((other) => other.id === id);
  const returning = next.members.filter(isReturning).map((entry) => desiredMember(planned, entry));
  const added = planServerChange(
    'add',
    [...returning, ...joining],
    [...keysOf(prepared), ...keysOf(joined)],
    isOverriding,
  );
  const removed = planServerChange(
    'remove',
    leaving,
    [...keysOf(prepared), ...keysOf(added)],
    isOverriding && added.length === 0,
  );
  const retired = leaving.flatMap((member) => planRetirement(member, observed, keysOf(removed)));
  const operations = [...prepared, ...joined, ...added, ...removed, ...retired];
  const isConsented = ({ id }: DesiredMember): boolean => before.leaving.some((other) => other.id === id);
  return {
    record: planned,
    members,
    network: record.settings.network ?? networkName(record.cluster),
    operations: [
      ...operations,
      { key: 'save-result', after: keysOf(operations), kind: 'record-change', record: result, what: 'the new members' },
    ],
    result,
    removed: leaving.filter((member) => listed.has(member.id) && !isConsented(member)),
    restarted,
  };
}

function planRestart(member: DesiredMember | undefined, { members }: ObservedEnsemble, after: string[]): Operation[] {
  const old = member && members.get(member.id);
  if (!old) return [];
  const position = 'the only voter, so that others can join';
  return [{ key: `restart-${member.id}`, after, kind: 'restart-member', member, old, isHealthy: true, position }];
}

/** Creates and starts a member that is not in the servers' configuration yet. */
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
    return [{ key: `start-${member.id}`, after, kind: 'start-member', member, cause: 'it is a member already' }];
  }
  const created: Operation[] = !existing
    ? [{ key, after, kind: 'create-member', member, cause: 'joins the ensemble' }]
    : existing.container.state === 'created'
      ? [{ key, after, kind: 'replace-member', member, old: existing, cause: 'never started' }]
      : [];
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
