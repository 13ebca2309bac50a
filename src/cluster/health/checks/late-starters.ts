/**
 * Finds the members that have to start after the others when an ensemble has no quorum. zkd can compare the data of
 * running members only. So a quorum of the other members starts first, and zkd checks whether the leader of that quorum
 * can be trusted.
 */
import type { Engine } from '../../../engine/index.js';
import { containerName, PROGRESS_FILE } from '../../model/names.js';
import { desiredMembers } from '../../model/members.js';
import { quorumOf } from '../../../servers/health/index.js';
import { committedZxid, latestProgress, type Progress } from '../../model/progress.js';
import type { EnsembleRecord } from '../../model/record.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { topologyOf } from '../../topology/topology-of.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/** Reads the progress record from the members' containers. Returns undefined if none has it, as on a swarm. */
export async function readProgress(engine: Engine, record: EnsembleRecord): Promise<Progress | undefined> {
  if (!topologyOf(record.settings).hasFileAccess) return undefined;
  const readCopy = (id: number): Promise<Buffer | undefined> =>
    engine
      .readFile(containerName(record.cluster, id), PROGRESS_FILE)
      .catch(ignoreError('Other members have a copy of the progress record'));
  const copies = await Promise.all(desiredMembers(record).map(({ id }) => readCopy(id)));
  return latestProgress(
    copies.filter((copy) => copy !== undefined),
    record,
  );
}

/**
 * Returns the members among `starting` that have to wait for the others. There are none if a quorum is running, because
 * its data can be compared immediately.
 */
export async function findLateStarters(
  engine: Engine,
  { record, members, restore }: ObservedEnsemble,
  starting: readonly number[],
): Promise<number[]> {
  if (!record || restore) return [];
  const voters = desiredMembers(record).flatMap(({ id, role }) => (role === 'participant' ? [id] : []));
  const running = voters.filter((id) => members.get(id)?.container.state === 'running');
  const stopped = starting.filter((id) => members.get(id)?.container.state !== 'running');
  const quorum = quorumOf(voters.length);
  if (running.length >= quorum || running.length + stopped.length <= quorum) return [];
  const progress = await readProgress(engine, record);
  return progress ? chooseLateStarters(progress, stopped, voters, quorum - running.length) : [];
}

/**
 * Chooses the members that start late. These are the members that had fallen behind and are likely to receive a
 * snapshot, and the suspects: members whose data differed from the majority's, and which must not be elected. However,
 * `needed` voters have to start first to form a quorum. These are preferably the voters that are not suspects and have
 * the most recent data. Pure.
 */
export function chooseLateStarters(
  progress: Progress,
  stopped: readonly number[],
  voters: readonly number[],
  needed: number,
): number[] {
  const zxidOf = (id: number): bigint => BigInt(progress.members[id]?.zxid ?? 0);
  const isSuspect = (id: number): boolean => progress.suspects?.includes(id) ?? false;
  const first = stopped
    .filter((id) => voters.includes(id))
    .sort((a, b) => Number(isSuspect(a)) - Number(isSuspect(b)) || Number(zxidOf(b) - zxidOf(a)))
    .slice(0, needed);
  return stopped.filter((id) => !first.includes(id) && (isSuspect(id) || zxidOf(id) < committedZxid(progress)));
}
