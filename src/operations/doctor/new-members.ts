/**
 * Decides whether the new containers of an ensemble have got the data from an old one. Only their own files count,
 * because the unused volumes may be those of another ensemble. Pure.
 */
import { compare } from '../../runtime/compare.js';
import { ifAvailable } from '../../servers/access/index.js';
import { findOldestTransaction, logsIn, snapshotsIn, zxidIn } from '../../zookeeper/files/index.js';
import { counterOf, quorumOf } from '../../zookeeper/index.js';
import type { ServerFacts } from './server-facts.js';

export interface NewMember {
  readonly server: ServerFacts;
  /** The earliest time at which its server can have started. */
  readonly startedAtMs: number;
}

/** Expects all voters. A result of false proves no loss, because a sync of idle members may leave no trace. */
export function hasSyncedWithOldMember(members: readonly NewMember[]): boolean {
  if (members.length < 2) return false;
  return hasLoggedBeforeQuorum(members) || hasJoinedOldEpoch(members);
}

function hasLoggedBeforeQuorum(members: readonly NewMember[]): boolean {
  const startsMs = members.map(({ startedAtMs }) => startedAtMs).sort((a, b) => a - b);
  const quorumSinceMs = startsMs[quorumOf(members.length) - 1] ?? NaN;
  return members.some(({ server }) => {
    const copy = ifAvailable(server.files?.copy);
    const oldest = copy && findOldestTransaction(copy.inventory);
    return oldest !== undefined && oldest.timeMs < quorumSinceMs;
  });
}

/** A quorum logs the first transaction of each epoch. If no new member has it, the old ones have started that epoch. */
function hasJoinedOldEpoch(members: readonly NewMember[]): boolean {
  if (!members.every(hasAllItsLogs)) return false;
  const [first] = members.flatMap(({ server }) => findFirstLoggedZxid(server) ?? []).sort(compare);
  return first !== undefined && counterOf(first) > 1n;
}

/** Returns false if its files are unknown. A purge leaves no snapshot that is older than the remaining logs. */
export function hasAllItsLogs({ server }: Pick<NewMember, 'server'>): boolean {
  const firstLogged = findFirstLoggedZxid(server);
  return snapshotsIn(listFileNames(server)).some((name) => firstLogged === undefined || zxidIn(name) < firstLogged);
}

export function findFirstLoggedZxid(server: ServerFacts): bigint | undefined {
  const [name] = logsIn(listFileNames(server));
  return name === undefined ? undefined : zxidIn(name);
}

export function listFileNames({ files }: ServerFacts): string[] {
  const listings = ifAvailable(files?.copy)?.location.folders.values() ?? [];
  return [...listings].flatMap((listing) => [...listing.keys()]);
}
