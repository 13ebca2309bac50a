/**
 * Finds the servers that follow the leader of an ensemble that zkd manages without being members.
 *
 * The leader reports only how many followers and observers it has, so a member that is down can hide a non-member with
 * the same role.
 */
import type { Engine } from '../../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { desiredMember } from '../../model/members.js';
import {
  probeMember,
  identifyLearners,
  listNeighbours,
  loadServerAccess,
  findLeader,
  countUnlisted,
  confirmUnlisted,
  hasSeveralLeaders,
  type Learner,
  type LearnerCounts,
  type ViewOptions,
  type NonMembers,
} from '../../../servers/health/index.js';
import type { MemberView } from '../member-view.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { viewMembers, type EnsembleView } from '../view.js';
import { addressOf } from '../../observe/addresses.js';
import { topologyOf } from '../../topology/topology-of.js';
import { pluralize } from '../../../runtime/text/plural.js';
import type { ServerList } from '../../../zookeeper/index.js';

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
  const { ContainerAccess } = await loadServerAccess();
  return identifyLearners(new ContainerAccess(engine, leaderId), {
    neighbours: await listNeighbours(engine, leaderId),
    count,
    memberIds: members.map(({ id }) => id),
    memberContainers: topologyOf(observed.record?.settings).addressableContainers(containers),
    quorumPort: leader.health.servers?.get(leader.id)?.quorumPort,
  });
}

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
