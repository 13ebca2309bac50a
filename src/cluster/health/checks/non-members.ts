/**
 * Finds servers that follow the leader without being members, such as a removed member whose host has come back.
 * ZooKeeper sends them all data, and accepts writes from their clients.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Engine } from '../../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { desiredMember } from '../../model/members.js';
import { probeMember } from '../../observe/servers/probe-member.js';
import { ContainerAccess } from '../../../server-access/index.js';
import { identifyLearners, listNeighbours, type Learner } from '../../observe/servers/identify-learners.js';
import { findLeader } from '../leader.js';
import { countUnlisted, type LearnerCounts } from '../../observe/servers/learners.js';
import type { MemberView } from '../member-view.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { viewMembers, type EnsembleView, type ViewOptions } from '../view.js';
import { addressOf } from '../../observe/addresses.js';
import { topologyOf } from '../../topology/topology-of.js';
import { pluralize } from '../../../runtime/text/plural.js';
import type { ServerList } from '../../../zookeeper/index.js';

export interface NonMembers {
  readonly count: number;
  /** The non-members that zkd could identify. */
  readonly learners?: readonly Learner[] | undefined;
}

/**
 * The delay before the numbers of followers and observers are read a second time. One reading is not reliable: the
 * numbers are not read atomically, and they include a member twice while its old connection is being closed.
 */
const CONFIRM_DELAY_MS = 1000;

/**
 * Returns whether several members claim to be the leader. In that case, the follower counts of the members cannot be
 * added up, because a deposed leader still counts its former followers.
 */
export const hasSeveralLeaders = (members: readonly MemberView[]): boolean =>
  members.filter(({ health }) => health.status?.mode === 'leader').length > 1;

/**
 * Returns the number of followers and observers that are not in the server list. Reads the counts again after a delay,
 * and returns the lower result.
 */
export async function confirmUnlisted(
  counts: readonly (LearnerCounts | undefined)[],
  servers: ServerList,
  readCounts: () => Promise<readonly (LearnerCounts | undefined)[]>,
): Promise<number> {
  const first = countUnlisted(counts, servers);
  if (first === 0) return 0;
  await sleep(CONFIRM_DELAY_MS);
  return Math.min(first, countUnlisted(await readCounts(), servers));
}

/**
 * Finds the non-members of an ensemble that zkd manages. Sends no query unless the follower counts in `view` indicate a
 * non-member. `status --watch` passes its `earlier` result, which is reused as long as the number of non-members stays
 * the same.
 */
export async function findNonMembers(
  engine: Engine,
  view: EnsembleView,
  probe: ViewOptions,
  earlier?: NonMembers,
): Promise<NonMembers | undefined> {
  const leader = findLeader(view.members);
  const servers = leader?.health.servers;
  if (!leader || !servers || hasSeveralLeaders(view.members)) return undefined;
  const counts = view.members.map(({ health }) => health.learners);
  const suspected = countUnlisted(counts, servers) - countChanging(view.members, servers);
  if (suspected <= 0) return undefined;
  if (suspected === earlier?.count) return earlier;

  const unlisted = await confirmUnlisted(counts, servers, () => readCountsAgain(engine, view, probe));
  if (unlisted === 0) return undefined;
  // Another zkd process may have started to add or remove a member since the containers were listed.
  const laterView = await viewMembers(engine, await observe(engine, view.observed.name), probe);
  const laterLeader = findLeader(laterView.members);
  if (laterLeader?.id !== leader.id || laterLeader.health.serversVersion !== leader.health.serversVersion)
    return undefined;
  const members = [...view.members, ...laterView.members];
  const count = unlisted - countChanging(members, servers);
  if (count <= 0) return undefined;
  return { count, learners: await identifyNonMembers(engine, laterView, leader, count) };
}

/**
 * Counts the running members that may legitimately follow without a vote: those that are not yet or no longer in the
 * server list, and new observers, which start as followers.
 */
function countChanging(members: readonly MemberView[], servers: ServerList): number {
  const isChanging = ({ id, change }: MemberView): boolean => {
    const listed = servers.get(id);
    return listed === undefined || (change !== undefined && listed.role === 'observer');
  };
  const running = members.filter(({ observed }) => observed?.container.state === 'running');
  return new Set(running.filter(isChanging).map(({ id }) => id)).size;
}

function readCountsAgain(
  engine: Engine,
  { observed, members }: EnsembleView,
  probe: ViewOptions,
): Promise<(LearnerCounts | undefined)[]> {
  const { record } = observed;
  const readCounts = async ({ health }: MemberView): Promise<LearnerCounts | undefined> => {
    const address = record && health.learners && (await addressOf(engine, observed, desiredMember(record, health)));
    return address && (await probeMember({ id: health.id, role: health.role, address }, probe, ['mntr'])).learners;
  };
  return Promise.all(members.map(readCounts));
}

async function identifyNonMembers(
  engine: Engine,
  { observed, members }: EnsembleView,
  leader: MemberView,
  count: number,
): Promise<Learner[]> {
  if (!leader.observed) return [];
  const containers = members.flatMap((member) => member.observed?.container.name ?? []);
  const { id: leaderId } = leader.observed.container;
  return identifyLearners(new ContainerAccess(engine, leaderId), {
    neighbours: await listNeighbours(engine, leaderId),
    count,
    memberIds: members.map(({ id }) => id),
    memberContainers: topologyOf(observed.record?.settings).addressableContainers(containers),
  });
}

/** Describes the non-members, with their ids, addresses and containers where these are known. */
export function describeNonMembers({ count, learners = [] }: NonMembers): string {
  const finding =
    count === 1
      ? 'a server that is not a member follows the leader, so it receives all data and can forward writes'
      : `${count} servers that are not members follow the leader, so they receive all data and can forward writes`;
  return learners.length > 0 ? `${finding} (${learners.map(describeLearner).join('; ')})` : finding;
}

/** Returns the text of {@link describeNonMembers} as a sentence, for a warning. */
export function formatNonMemberWarning(nonMembers: NonMembers): string {
  const description = describeNonMembers(nonMembers);
  return `${description.charAt(0).toUpperCase()}${description.slice(1)}.`;
}

function describeLearner({ id, address, container }: Learner): string {
  const knownFields = Object.entries({ id, address, container }).filter(([, value]) => value !== undefined);
  return knownFields.map(([label, value]) => `${label} ${value}`).join(', ');
}

/** The advice for external ensembles, where zkd cannot know whether somebody is adding the server. */
export const STOP_NON_MEMBER_ADVICE =
  'Stop that server unless it is being added. To find its id, search the leader\'s log for "not in the current config"';

/**
 * Suggests how to disconnect the non-members. An ensemble without TLS cannot reject them, so there they have to be
 * stopped.
 */
export function suggestLockOut({ count, learners = [] }: NonMembers, { name, record }: ObservedEnsemble): Suggestion {
  const pronoun = pluralize(count, 'it', 'them');
  if (record?.security) return advice`To lock ${pronoun} out: ${cmd`zkd cluster up ${name} --rotate-keys`}`;
  const containers = learners.flatMap(({ container }) => container ?? []);
  if (containers.length === count) return advice`To stop ${pronoun}: ${cmd`docker stop ${containers}`}`;
  const stopAdvice = topologyOf(record?.settings).suggestStoppingNonMembers(name, count);
  return `${stopAdvice}: an ensemble without --secure accepts any server that can reach it`;
}
