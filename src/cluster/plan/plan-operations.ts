/**
 * Plans the operations in phases: save the settings, create containers, start them, restore voting members that lost
 * their data, replace outdated members. Pure.
 */
import { LABEL, networkName, volumeName } from '../model/names.js';
import type { DesiredMember } from '../model/members.js';
import { quorumOf } from '../../servers/health/index.js';
import { listReferences } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import { isNeverStarted, volumeKey, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { findLostHosts } from '../topology/lost-hosts.js';
import type { OutdatedMember } from './change.js';
import { refuseDataLoss } from './data-loss.js';
import type { Operation } from './operations.js';
import { orphanOperations, rollOperations, type ClusterHealth } from './plan-roll.js';
import { reloadOperations, type UserUpdate } from './plan-users.js';

export interface OperationRequest {
  readonly name: string;
  readonly record: EnsembleRecord;
  readonly members: readonly DesiredMember[];
  readonly network: string;
  readonly observed: ObservedEnsemble;
  readonly outdated: readonly OutdatedMember[];
  readonly health: ClusterHealth;
  readonly acceptDataLoss: boolean;
  readonly userUpdates?: ReadonlyMap<number, UserUpdate>;
}

/** The state of the members, as all phases need it. */
interface MemberStates extends OperationRequest {
  /** The voting members that have neither a container nor data. */
  readonly lost: readonly DesiredMember[];
  /** The lost members that are restored only after the others have formed a quorum. */
  readonly deferred: readonly DesiredMember[];
  /** Members whose container was created but never started. */
  readonly unstarted: ReadonlyMap<number, ObservedMember>;
  /** Members that need a new container before anything is started. */
  readonly missing: readonly DesiredMember[];
  /** Keys of the operations that must be done before a member is configured. */
  readonly beforeConfiguring: readonly string[];
}

/**
 * Plans the operations, in an order in which they can run. Throws `refused` if too many voting members have lost their
 * data.
 */
export function planOperations(request: OperationRequest): Operation[] {
  const states = classifyMembers(request);
  const saved = saveSettings(states);
  const created = createMembers(states).map((operation) => runAfter(operation, saved));
  const started = startMembers(states, created);
  const restored = restoreMembers(states, started);
  const staying = request.members.filter(({ id }) => request.outdated.every(({ member }) => member.id !== id));
  const reloaded = reloadOperations(staying, request.userUpdates).map((operation) => runAfter(operation, saved));
  const before = [...saved, ...reloaded, ...created, ...started, ...restored];
  return [...before, ...rollOperations(request.outdated, request.observed, request.health, keysOf(before))];
}

function classifyMembers(request: OperationRequest): MemberStates {
  const { name, members, observed, acceptDataLoss } = request;
  const lost = votersWithoutData(members, observed);
  if (lost.length > 0 && !acceptDataLoss) refuseDataLoss(name, members, lost);
  const deferred = acceptDataLoss ? chooseDeferred(members, lost, observed) : lost;
  const unstarted = new Map([...observed.members].filter(([, { container }]) => container.state === 'created'));
  const missing = members.filter(
    (member) => (!observed.members.has(member.id) || unstarted.has(member.id)) && !deferred.includes(member),
  );
  const [first] = missing;
  const hasStoredSecrets =
    observed.record?.security !== undefined || listReferences(observed.record?.settings ?? {}).length > 0;
  const beforeConfiguring = [
    // The zkd that created these containers may still be running, so replace all of them before any member is
    // configured.
    ...[...unstarted.keys()].map((id) => `create-${id}`),
    // Keys and private values count as lost if no member's volume has them, so all containers must exist first.
    ...(hasStoredSecrets ? missing.map(({ id }) => `create-${id}`) : []),
    // If volumes were kept, all members get the credential stored on the first member's volume.
    ...(first && observed.record !== undefined ? [`configure-${first.id}`] : []),
  ];
  return { ...request, lost, deferred, unstarted, missing, beforeConfiguring };
}

/**
 * Returns the voters without data that start only after a quorum has the data. Just enough of them start earlier to
 * complete that quorum, so that they cannot elect a leader among themselves.
 */
function chooseDeferred(
  members: readonly DesiredMember[],
  lost: readonly DesiredMember[],
  observed: ObservedEnsemble,
): DesiredMember[] {
  const voters = members.filter(({ role }) => role === 'participant');
  const unavailable = findLostHosts(observed).map(({ member }) => member.id);
  const withData = voters.filter((member) => !lost.includes(member) && !unavailable.includes(member.id));
  if (withData.length === 0 || observed.restore) return [];
  const available = lost.filter(({ id }) => !unavailable.includes(id));
  const needed = Math.max(quorumOf(voters.length) - withData.length, 0);
  const early = available.slice(0, needed);
  return lost.filter((member) => !early.includes(member));
}

/** Plans to create and configure the containers of these members. It starts none, and removes no volume. */
export function planContainers(
  record: EnsembleRecord,
  missing: readonly DesiredMember[],
  observed: ObservedEnsemble,
): Operation[] {
  const created = missing.map((member): Operation => ({
    key: `create-${member.id}`,
    after: [],
    kind: 'create-member',
    member,
    cause: 'container is gone',
  }));
  const configured = missing.map((member): Operation => ({
    key: `configure-${member.id}`,
    after: keysOf(created),
    kind: 'configure-member',
    member,
  }));
  return [...created, ...networkOperations({ record, observed }, keysOf(created)), ...configured];
}

function saveSettings({ record, observed }: MemberStates): Operation[] {
  if (observed.record === undefined || record.revision === observed.record.revision) return [];
  return [{ key: 'record-change', after: [], kind: 'record-change', record, subject: 'the new settings' }];
}

/**
 * Plans the creation of the missing containers and the network. Only container names are unique, so the first container
 * reserves the name of the whole ensemble, and all other operations wait for it.
 */
function createMembers(states: MemberStates): Operation[] {
  const { missing, unstarted, observed } = states;
  const [first] = missing;
  const reservation = first ? [`create-${first.id}`] : [];
  const create = (member: DesiredMember): Operation =>
    createMember(states, member, member === first ? [] : reservation);
  const configure = (member: DesiredMember): Operation => configureMember(states, member);
  const operations =
    unstarted.size > 0
      ? [...missing.map(create), ...missing.map(configure)]
      : missing.flatMap((member) => [create(member), configure(member)]);
  const isReservation = ({ key }: Operation): boolean => reservation.includes(key);
  return [
    ...operations.filter(isReservation),
    ...orphanOperations(observed, reservation),
    ...networkOperations(states, reservation),
    ...operations.filter((operation) => !isReservation(operation)),
  ];
}

function createMember(
  { name, lost, unstarted, observed }: MemberStates,
  member: DesiredMember,
  after: readonly string[],
): Operation {
  const key = `create-${member.id}`;
  const old = unstarted.get(member.id);
  if (old) return { key, after, kind: 'replace-member', member, old, cause: 'never started' };
  const discards = findOrphanedLogVolumes(name, member, observed);
  const isEmpty = lost.includes(member) || discards.length > 0;
  const cause = isEmpty && !observed.restore ? 'its data is gone' : causeOfCreation(observed);
  return { key, after, kind: 'create-member', member, cause, ...(discards.length > 0 ? { discards } : {}) };
}

function causeOfCreation(observed: ObservedEnsemble): string {
  if (observed.restore) return 'for the data of the backup';
  if (observed.record === undefined) return 'new';
  return isNeverStarted(observed) ? 'not created yet' : 'container is gone';
}

function configureMember({ beforeConfiguring }: MemberStates, member: DesiredMember): Operation {
  const key = `configure-${member.id}`;
  const after = new Set([`create-${member.id}`, ...beforeConfiguring.filter((other) => other !== key)]);
  return { key, after: [...after], kind: 'configure-member', member };
}

const startNew = (member: DesiredMember, after: readonly string[]): Operation => ({
  key: `start-${member.id}`,
  after: [...new Set([...after, `configure-${member.id}`])],
  kind: 'start-member',
  member,
  cause: 'new container',
});

/**
 * Plans to start members only after all containers exist. That order lets zkd tell an interrupted creation from an
 * ensemble that has run (see `isNeverStarted`). All containers must also be configured first. Once any member has
 * started, a member without files looks as if it had lost its data.
 */
function startMembers(states: MemberStates, created: readonly Operation[]): Operation[] {
  const { members, observed, unstarted, deferred } = states;
  const setupKeys = keysOf(created.filter(({ kind }) => kind !== 'remove-orphan'));
  const start = (member: DesiredMember): Operation[] => {
    const existingMember = observed.members.get(member.id);
    if (existingMember && !unstarted.has(member.id)) return repairMember(states, member, existingMember, setupKeys);
    return [startNew(member, setupKeys)];
  };
  return members.filter((member) => !deferred.includes(member)).flatMap(start);
}

function repairMember(
  { network, outdated, deferred }: MemberStates,
  member: DesiredMember,
  existingMember: ObservedMember,
  after: readonly string[],
): Operation[] {
  const key = `start-${member.id}`;
  const { state, networks, labels } = existingMember.container;
  const isAttached = networks.some((attached) => attached.name === network);
  const isDisconnected = !isAttached && labels[LABEL.member] !== undefined && state !== 'removing';
  // A member that will be replaced is not started first, with two exceptions. It is started if its port changes,
  // because the members must first agree on the new port. It is also started if members without data need it for a
  // quorum.
  const isReplaced = deferred.length === 0 && outdated.some((other) => other.member.id === member.id && !other.isMoved);
  if (state === 'paused') {
    if (!isDisconnected) return [{ key, after, kind: 'unpause-member', member }];
    // A paused container cannot be stopped gracefully.
    const unpause: Operation = { key: `unpause-${member.id}`, after, kind: 'unpause-member', member };
    const reconnect: Operation = { key, after: [...after, unpause.key], kind: 'reconnect-member', member, network };
    return isReplaced ? [unpause] : [unpause, reconnect];
  }
  if (isReplaced) return [];
  if (isDisconnected) return [{ key, after, kind: 'reconnect-member', member, network }];
  if (state === 'running' || state === 'restarting' || state === 'removing') return [];
  return [{ key, after, kind: 'start-member', member, cause: stoppedCause(existingMember) }];
}

function stoppedCause({ container, details }: ObservedMember): string {
  if (details?.outOfMemory) return 'ran out of memory';
  const exitCode = details?.exitCode ?? null;
  return exitCode === null ? container.state : `exited with code ${exitCode}`;
}

/** Recreates voting members that lost their data, after the others have formed a quorum that has the data. */
function restoreMembers(states: MemberStates, started: readonly Operation[]): Operation[] {
  const { members, deferred } = states;
  if (deferred.length === 0) return [];
  const voters = members.filter((member) => member.role === 'participant' && !deferred.includes(member));
  const quorum: Operation = {
    key: 'await-quorum',
    after: keysOf(started),
    kind: 'await-quorum',
    members: voters,
    before: deferred,
  };
  return [
    quorum,
    ...deferred.flatMap((member) => [
      createMember(states, member, [quorum.key]),
      configureMember(states, member),
      startNew(member, []),
    ]),
  ];
}

function networkOperations(
  { record, observed }: Pick<MemberStates, 'record' | 'observed'>,
  after: readonly string[],
): Operation[] {
  if (record.settings.network !== null) return [];
  const name = networkName(record.cluster);
  const [keptNetwork, ...duplicates] = observed.networks;
  if (!keptNetwork) return [{ key: 'network', after, kind: 'create-network', name }];
  return duplicates.map(({ id }) => ({ key: `network-${id}`, after, kind: 'remove-network', name, id }));
}

/**
 * Returns the voters that would start without data: they have no container, and their data or log volume is missing.
 */
function votersWithoutData(members: readonly DesiredMember[], observed: ObservedEnsemble): DesiredMember[] {
  if (observed.record === undefined || isNeverStarted(observed)) return [];
  return members.filter(({ id, role }) => {
    if (role === 'observer' || observed.members.has(id)) return false;
    return !observed.volumes.has(volumeKey(id, 'data')) || !observed.volumes.has(volumeKey(id, 'datalog'));
  });
}

/**
 * Returns the member's transaction log volume if it has no matching data volume. ZooKeeper refuses to start with such a
 * volume ("No snapshot found, but there are log entries").
 */
function findOrphanedLogVolumes(name: string, { id }: DesiredMember, observed: ObservedEnsemble): string[] {
  const { volumes } = observed;
  const isOrphaned =
    !volumes.has(volumeKey(id, 'data')) && volumes.has(volumeKey(id, 'datalog')) && !isNeverStarted(observed);
  return isOrphaned ? [volumeName(name, id, 'datalog')] : [];
}

const keysOf = (operations: readonly Operation[]): string[] => operations.map(({ key }) => key);

const runAfter = (operation: Operation, before: readonly Operation[]): Operation => ({
  ...operation,
  after: [...keysOf(before), ...operation.after],
});
