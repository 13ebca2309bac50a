/**
 * Finds servers that follow the leader without being members, such as a removed member whose host has come back.
 * ZooKeeper sends them all data, and accepts writes from their clients.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerList } from '../../../zookeeper/index.js';
import type { Learner } from '../probes/identify-learners.js';
import { countUnlisted, type LearnerCounts } from '../probes/learners.js';
import type { ServerView } from '../server-view.js';

export interface NonMembers {
  readonly count: number;
  /** The non-members that zkd could identify. */
  readonly learners?: readonly Learner[];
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
export const hasSeveralLeaders = (members: readonly ServerView[]): boolean =>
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
