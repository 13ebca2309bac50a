/** Decides whether the servers have started without their transaction logs, and which old volumes have those. Pure. */
import { isAnonymousVolume } from '../../servers/access/index.js';
import { snapshotsIn, zxidIn } from '../../zookeeper/files/index.js';
import { counterOf, epochOf, quorumOf } from '../../zookeeper/index.js';
import {
  hasLogs,
  hasSnapshots,
  ROUNDING_MS,
  startedTogether,
  type FoundData,
  type UnusedFolder,
} from '../data/index.js';
import type { Facts } from './facts.js';
import {
  findFirstLoggedZxid,
  hasAllItsLogs,
  hasSyncedWithOldMember,
  listFileNames,
  type NewMember,
} from './new-members.js';
import type { ServerFacts } from './server-facts.js';
import { findDataStorage } from './storage.js';
import { setupOf } from './members.js';

/** A member cannot have got the data from the others within this time after its start. */
const MIN_SYNC_MS = 2000;

/** A container that has got the snapshots of an earlier one, but a new volume for its logs. */
export interface Replacement extends NewMember {
  readonly createdAtMs: number;
  /** When a server first started on the volume of the snapshots, and on that of the logs. */
  readonly dataSinceMs: number;
  readonly logsSinceMs: number;
}

/** A member that has kept its logs passes them on, so this returns none unless all voters may have lost them. */
export function findReplacements(servers: readonly ServerFacts[]): Replacement[] {
  const voters = servers.filter(({ isVoter }) => isVoter);
  const replacements = voters.flatMap((server) => findReplacement(server) ?? []);
  if (replacements.length < voters.length || hasSyncedWithOldMember(replacements)) return [];
  // A purge removes the traces of a sync, and the logs that show which znodes were deleted on purpose.
  return isSimultaneous(replacements) || replacements.every(hasAllItsLogs) ? replacements : [];
}

function findReplacement(server: ServerFacts): Replacement | undefined {
  const { data, logs } = findDataStorage(server) ?? {};
  if (!data?.mountPoint || data.isAnonymous || !logs?.isAnonymous) return undefined;
  const createdAtMs = server.runtime?.container?.createdAtMs ?? NaN;
  const dataSinceMs = server.processFacts?.folderTimes.get(data.folder) ?? NaN;
  const logsSinceMs = server.processFacts?.folderTimes.get(logs.folder) ?? NaN;
  const isOlder = (timeMs: number): boolean => timeMs + ROUNDING_MS <= createdAtMs;
  if (!isOlder(dataSinceMs) || isOlder(logsSinceMs) || Number.isNaN(logsSinceMs)) return undefined;
  return { server, createdAtMs, dataSinceMs, logsSinceMs, startedAtMs: Math.max(createdAtMs, logsSinceMs) };
}

/** Returns whether all containers were replaced before any of them could have got the data from an old one. */
function isSimultaneous(replacements: readonly Replacement[]): boolean {
  const firstStartMs = Math.min(...replacements.map(({ logsSinceMs }) => logsSinceMs));
  return replacements.every(({ createdAtMs }) => createdAtMs <= firstStartMs + ROUNDING_MS + MIN_SYNC_MS);
}

/** Lists the unused anonymous volumes, and those that the container has at a path where its server does not look. */
function listCandidates({ unused, mounted }: FoundData, server: ServerFacts): UnusedFolder[] {
  const current = setupOf(server)?.dataFolders ?? [];
  const misplaced = mounted
    .filter(({ path, isExclusive }) => isExclusive && !current.includes(path))
    .flatMap(({ volume, ...folder }) => (volume === undefined ? [] : { ...folder, volume }));
  return [...misplaced, ...unused.filter(({ volume }) => isAnonymousVolume(volume))];
}

/**
 * Returns whether logs have snapshots of their own. If more servers have started at that time than have left snapshots,
 * it is unknown whose they are.
 */
function hasOwnSnapshots(logs: UnusedFolder, unused: readonly UnusedFolder[]): boolean {
  if (hasSnapshots(logs)) return true;
  const contemporaries = unused.filter((folder) => startedTogether(folder, logs));
  const snapshotFolders = contemporaries.filter((folder) => hasSnapshots(folder) && !hasLogs(folder));
  const logFolders = contemporaries.filter((folder) => !hasSnapshots(folder));
  return snapshotFolders.length >= logFolders.length;
}

/**
 * Selects the volumes with logs that were in use only between the first start on these snapshots and the start of the
 * new container, the newest first. Later logs that have snapshots of their own are those of another server.
 */
export function selectPredecessors(
  found: FoundData,
  { server, dataSinceMs, startedAtMs }: Replacement,
): UnusedFolder[] {
  const isForeign = (logs: UnusedFolder): boolean =>
    logs.startedAtMs > dataSinceMs + ROUNDING_MS && hasOwnSnapshots(logs, found.unused);
  return listCandidates(found, server)
    .filter((folder) => folder.subfolder === '/' && hasLogs(folder) && !isForeign(folder))
    .filter((logs) => logs.startedAtMs >= dataSinceMs - ROUNDING_MS && logs.writtenAtMs <= startedAtMs)
    .sort((a, b) => b.startedAtMs - a.startedAtMs);
}

/** The servers that have lost their logs. The files of the first have the whole tree. */
export interface LostLogs {
  readonly first: ServerFacts;
  readonly affected: readonly ServerFacts[];
  /** The volumes with the old logs of all members, the oldest first. */
  readonly volumes: readonly string[];
  /** Whether the search for those volumes has failed or ended early, so that there may be others. */
  readonly isCutShort: boolean;
}

/** One member at a time gets the data from the others, so writes are lost only if a quorum has lost its logs. */
export function findLostLogs({ servers, voters }: Facts): LostLogs | undefined {
  const unsearched = findReplacements(servers)
    .map(({ server }) => server)
    .filter(({ foundData }) => !foundData || foundData.isCutShort);
  const affected = servers.filter((server) => server.orphanedLogs !== undefined || unsearched.includes(server));
  const [first] = affected;
  if (!first || affected.length < quorumOf(voters)) return undefined;
  return { first, affected, volumes: first.orphanedLogs?.toReversed() ?? [], isCutShort: unsearched.length > 0 };
}

/** Returns the zxid of the snapshot that the old logs continue, or 0 if that is unknown. */
export function findContinuedZxid({ first, affected }: LostLogs): bigint {
  const name = findSupersededSnapshot(first, affected) ?? snapshotsIn(listFileNames(first))[0];
  return name === undefined ? 0n : zxidIn(name);
}

/** Returns the zxid at which a server's history on its new logs starts. For a member, that is the start of an epoch. */
function findNewStart(server: ServerFacts): bigint | undefined {
  const { zxid: current = null, mode } = server.status ?? {};
  const next = current === null ? undefined : current + 1n;
  const first = findFirstLoggedZxid(server) ?? next;
  if (first === undefined) return undefined;
  return mode === 'standalone' ? first : first - counterOf(first);
}

/**
 * Returns the name of the snapshot that the old logs continue, if the server has written a newer one since. A restore
 * would start from the newer one, which lacks the lost writes. `affected` are all servers that have lost their logs.
 * With a `volume`, it also skips the snapshots of the containers between that one and the current one.
 */
export function findSupersededSnapshot(
  server: ServerFacts,
  affected: readonly ServerFacts[],
  volume?: string,
): string | undefined {
  const starts = affected.flatMap((member) => findNewStart(member) ?? []);
  const lastEpoch = findLastEpoch(server, volume) ?? Infinity;
  const snapshots = snapshotsIn(listFileNames(server));
  const old = snapshots.filter((name) => starts.every((start) => zxidIn(name) < start));
  const continued = old.find((name) => epochOf(zxidIn(name)) <= lastEpoch) ?? old[0];
  return continued === snapshots[0] ? undefined : continued;
}

/** Returns the epoch in which the newest log on a volume starts. The members of later containers have higher ones. */
function findLastEpoch({ foundData }: ServerFacts, volume: string | undefined): number | undefined {
  if (!foundData || volume === undefined) return undefined;
  const folders = [...foundData.unused, ...foundData.mounted];
  const { newestLog } = folders.find((folder) => folder.volume === volume && hasLogs(folder)) ?? {};
  return newestLog === undefined ? undefined : epochOf(newestLog);
}
