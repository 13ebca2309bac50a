/** Decides whether the servers have started without their transaction logs, and which volumes may have those. Pure. */
import { compare } from '../../runtime/compare.js';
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
import { listOldestTransactions } from './first-transactions.js';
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
interface Replacement extends NewMember {
  /** When the first container with that volume was created. */
  readonly createdAtMs: number;
  /** When a server first started on the volume of the snapshots, and on that of the logs. */
  readonly dataSinceMs: number;
  readonly logsSinceMs: number;
}

/** A member that has kept its logs passes them on, so this returns none unless all voters may have lost them. */
export function findReplacements(servers: readonly ServerFacts[]): Replacement[] {
  const voters = servers.filter(({ isVoter }) => isVoter);
  const replacements = voters.flatMap((server) => findReplacement(server, voters.length === 1) ?? []);
  return replacements.length < voters.length ? [] : replacements;
}

/**
 * Whether the new containers have got the data from an old one. `no-trace` means that their files show no such sync,
 * which a sync of idle members may not leave either.
 */
type Sync = 'impossible' | 'no-trace' | 'likely';

export function findSync(replacements: readonly Replacement[]): Sync {
  if (hasSyncedWithOldMember(replacements)) return 'likely';
  if (isSimultaneous(replacements)) return 'impossible';
  // A purge removes the traces of a sync, and the snapshot that the old logs continue.
  return replacements.every(hasAllItsLogs) ? 'no-trace' : 'likely';
}

function findReplacement(server: ServerFacts, isSingle: boolean): Replacement | undefined {
  const { data, logs } = findDataStorage(server) ?? {};
  if (!data?.mountPoint || data.isAnonymous || !logs?.isAnonymous) return undefined;
  const dataSinceMs = server.processFacts?.folderTimes.get(data.folder) ?? NaN;
  const logsSinceMs = server.processFacts?.folderTimes.get(logs.folder) ?? NaN;
  const containerSinceMs = server.runtime?.container?.createdAtMs ?? NaN;
  // Compose passes an anonymous volume on to the next container, which then lacks the same writes.
  const isInherited = isBefore(logsSinceMs, containerSinceMs);
  if (isInherited && !haveLogsBegunLater(server, dataSinceMs, logsSinceMs)) return undefined;
  // An older transaction shows a later change of the folder, unless a new member has got it from the others.
  const hasOlderLogs = listOldestTransactions([server]).some(({ timeMs }) => timeMs < logsSinceMs);
  if (hasOlderLogs && (isInherited || isSingle)) return undefined;
  // Some engines report the last change of a volume as its creation.
  const volumeSinceMs = Math.min(server.volumeTimes?.get(logs.volume ?? '') || Infinity, logsSinceMs);
  const createdAtMs = isInherited ? volumeSinceMs : containerSinceMs;
  if (!isBefore(dataSinceMs, createdAtMs) || Number.isNaN(logsSinceMs)) return undefined;
  return { server, createdAtMs, dataSinceMs, logsSinceMs, startedAtMs: Math.max(createdAtMs, logsSinceMs) };
}

const isBefore = (folderTimeMs: number, timeMs: number): boolean => folderTimeMs + ROUNDING_MS <= timeMs;

/** A first start creates both folders together. After a purge, nothing shows when the logs have begun. */
function haveLogsBegunLater(server: ServerFacts, dataSinceMs: number, logsSinceMs: number): boolean {
  return hasAllItsLogs({ server }) && logsSinceMs > dataSinceMs + ROUNDING_MS;
}

/** Returns whether all containers were replaced before any of them could have got the data from an old one. */
function isSimultaneous(replacements: readonly Replacement[]): boolean {
  const firstStartMs = Math.min(...replacements.map(({ logsSinceMs }) => logsSinceMs));
  return replacements.every(({ createdAtMs }) => createdAtMs <= firstStartMs + ROUNDING_MS + MIN_SYNC_MS);
}

/** Lists the unused volumes, and those that the container has at a path where its server does not look. */
function listCandidates({ unused, mounted }: FoundData, server: ServerFacts): UnusedFolder[] {
  const current = setupOf(server)?.dataFolders ?? [];
  const misplaced = mounted
    .filter(({ path, isExclusive }) => isExclusive && !current.includes(path))
    .flatMap(({ volume, ...folder }) => (volume === undefined ? [] : { ...folder, volume }));
  return [...misplaced, ...unused];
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
 * new container. Later logs that have snapshots of their own are those of another server.
 */
function selectPredecessors({ server, dataSinceMs, startedAtMs }: Replacement): UnusedFolder[] {
  const found = server.foundData;
  if (!found) return [];
  const isForeign = (logs: UnusedFolder): boolean =>
    logs.startedAtMs > dataSinceMs + ROUNDING_MS && hasOwnSnapshots(logs, found.unused);
  return listCandidates(found, server)
    .filter((folder) => folder.subfolder === '/' && hasLogs(folder) && !isForeign(folder))
    .filter((logs) => logs.startedAtMs >= dataSinceMs - ROUNDING_MS && logs.writtenAtMs <= startedAtMs);
}

export interface LostLogs {
  /** The servers that have started without their logs. */
  readonly affected: readonly ServerFacts[];
  /** When the first of them did. */
  readonly sinceMs: number;
  readonly sync: Sync;
  /** The volumes that may have the old logs, the newest first. Only their age relates them to the servers. */
  readonly candidates: readonly UnusedFolder[];
  /** Whether the search for those volumes has failed or ended early, so that there may be others. */
  readonly isCutShort: boolean;
}

/** One member at a time gets the data from the others, so writes are lost only if a quorum has lost its logs. */
export function findLostLogs({ servers, voters }: Facts): LostLogs | undefined {
  const replacements = findReplacements(servers);
  if (replacements.length < quorumOf(voters)) return undefined;
  const affected = replacements.map(({ server }) => server);
  const candidates = new Map(replacements.flatMap(selectPredecessors).map((logs) => [logs.volume, logs]));
  const sync = findSync(replacements);
  // A member that was not checked may have kept its logs.
  const isUnsure = sync === 'impossible' && affected.length < voters;
  return {
    affected,
    sinceMs: Math.min(...replacements.map(({ startedAtMs }) => startedAtMs)),
    sync: isUnsure ? 'no-trace' : sync,
    candidates: [...candidates.values()].sort((a, b) => b.writtenAtMs - a.writtenAtMs),
    isCutShort: affected.some(({ foundData }) => !foundData || foundData.isCutShort),
  };
}

/** Returns the zxid at which a server's history on its new logs starts. For a member, that is the start of an epoch. */
function findNewStart(server: ServerFacts): bigint | undefined {
  const { zxid: current = null, mode } = server.status ?? {};
  const next = current === null ? undefined : current + 1n;
  const first = findFirstLoggedZxid(server) ?? next;
  if (first === undefined) return undefined;
  return mode === 'standalone' ? first : first - counterOf(first);
}

export interface ContinuedSnapshot {
  readonly server: ServerFacts;
  /** It is undefined if the files of the server are unknown. */
  readonly name: string | undefined;
  /** Whether the server has written a newer one since, which lacks the lost writes. */
  readonly isSuperseded: boolean;
}

/** Returns the snapshot that a candidate's logs would continue. The members have elected the one with the newest. */
export function findContinuedSnapshot({ affected }: LostLogs, logs: UnusedFolder): ContinuedSnapshot | undefined {
  const starts = affected.flatMap((member) => findNewStart(member) ?? []);
  // The members of later containers have higher epochs.
  const lastEpoch = epochOf(logs.newestLog ?? 0n);
  const choices = affected.map((server) => {
    const snapshots = snapshotsIn(listFileNames(server));
    const old = snapshots.filter((name) => starts.every((start) => zxidIn(name) < start));
    const name = old.find((each) => epochOf(zxidIn(each)) <= lastEpoch) ?? old[0];
    return { server, name, isSuperseded: name !== undefined && name !== snapshots[0] };
  });
  const zxidOf = ({ name }: ContinuedSnapshot): bigint => (name === undefined ? -1n : zxidIn(name));
  return choices.sort((a, b) => compare(zxidOf(b), zxidOf(a)))[0];
}
