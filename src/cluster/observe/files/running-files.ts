/**
 * Finds data files that were deleted or damaged while a server was running. Without these files, the server's data
 * exists only in memory.
 */
import { posix } from 'node:path';
import type { Engine } from '../../../engine/index.js';
import { checkContinuity, isSealed, logsIn, logsSince, snapshotsIn, zxidIn } from '../../../zookeeper/files/index.js';
import type { MemberProgress } from '../../model/progress.js';
import LIST_FILES from './list-files.sh';

export interface RunningFiles {
  /** The identity of the server's process. See `MemberProgress.process`. */
  readonly process: string;
  readonly listedAt: string;
  /** The newest snapshot that has been written completely. */
  readonly snapshot: string | null;
  readonly isWritingSnapshot: boolean;
  /** Whether the newest snapshot that the server has closed is incomplete. */
  readonly isNewestSnapshotTruncated: boolean;
  /** The logs that can be read. */
  readonly logs: readonly string[];
  /** Logs that have lost their header, or have a damaged record. A server cannot load its data from them. */
  readonly damagedLogs: readonly string[];
  /** Logs that are deleted or damaged, although the server writes to them. */
  readonly lostOpenLogs: readonly string[];
  /** The member's copy of the progress record. */
  readonly progress: string;
}

/**
 * Matches data files that are open for writing. Files that are open for reading are ignored, because a backup may be
 * reading them.
 */
const OPEN_FILE = /^l.w.* -> (\/data(?:log)?\/version-2\/\S+)( \(deleted\))?$/gm;

const LOG_MAGIC = 'ZKLG';

/** Matches the first bytes of a log, or the last bytes of a snapshot. */
const EXCERPT = /^==> \S+\/([^\s/]+) <==\n(.{0,5}?)(?=\n==> )/gms;

/** Lists the data files of a running member. Returns undefined if its container cannot run the script. */
export async function listRunningFiles(
  engine: Engine,
  container: string,
  knownDamage: readonly string[] = [],
): Promise<RunningFiles | undefined> {
  const list = async (): Promise<RunningFiles | undefined> =>
    parseRunningFiles((await engine.exec(container, { command: ['sh', '-c', LIST_FILES] })).stdout, knownDamage);
  const files = await list();
  // The server may have finished the snapshot after the script read it, and before it listed the open files.
  return files?.isNewestSnapshotTruncated ? list() : files;
}

/** Parses the output of the script. A damaged file counts as missing. Pure. */
function parseRunningFiles(output: Buffer, knownDamage: readonly string[]): RunningFiles | undefined {
  const text = output.toString('utf8');
  const values = (key: string): string[] =>
    text.split('\n').flatMap((line) => (line.startsWith(`${key} `) ? [line.slice(key.length + 1)] : []));
  const [process] = values('process');
  const seconds = Number(values('time')[0]);
  if (process === undefined || !Number.isInteger(seconds)) return undefined;
  const openFiles = Array.from(text.matchAll(OPEN_FILE), ([, path = '', deleted]) => ({
    name: posix.basename(path),
    isDeleted: deleted !== undefined,
  }));
  const isOpen = (file: string): boolean => openFiles.some(({ name }) => name === file);
  const damaged = [...findDamagedFiles(output), ...values('emptied'), ...knownDamage];
  const usable = values('file').filter((file) => !damaged.includes(file));
  const closed = [...usable, ...damaged].filter((file) => !isOpen(file));
  const snapshots = snapshotsIn(closed);
  const lost = openFiles.filter(({ name, isDeleted }) => isDeleted || damaged.includes(name)).map(({ name }) => name);
  return {
    process,
    listedAt: new Date(seconds * 1000).toISOString(),
    snapshot: snapshots.find((file) => usable.includes(file)) ?? null,
    isWritingSnapshot: openFiles.some(({ name }) => name.startsWith('snapshot.')),
    isNewestSnapshotTruncated: damaged.includes(snapshots[0] ?? ''),
    logs: logsIn(usable),
    damagedLogs: logsIn(damaged),
    lostOpenLogs: logsIn(lost),
    progress: values('progress')[0] ?? '',
  };
}

/**
 * Returns the files that ZooKeeper would reject at first sight: logs without their header, and snapshots without their
 * end marker. A file that the script could not read is not among them.
 */
function findDamagedFiles(output: Buffer): string[] {
  const matches = output.toString('latin1').matchAll(EXCERPT);
  const excerpts = new Map(Array.from(matches, ([, name = '', bytes = '']) => [name, bytes]));
  const names = [...excerpts.keys()];
  const logs = logsIn(names);
  // The server writes the header just after it has created a log.
  if (excerpts.get(logs.at(-1) ?? '') === '') logs.pop();
  const isTruncated = (name: string): boolean =>
    isSealed(name, Buffer.from(excerpts.get(name) ?? '', 'latin1')) === false;
  const hasNoHeader = (name: string): boolean => excerpts.get(name) !== LOG_MAGIC;
  return [...snapshotsIn(names).filter(isTruncated), ...logs.filter(hasNoHeader)];
}

export type NeededFiles = Pick<MemberProgress, 'snapshot' | 'logs'>;

/**
 * Returns the files that the member needs to load its data up to `zxid`. This includes files in `recorded` that no
 * longer exist. Pure.
 */
export function neededFiles(files: RunningFiles, recorded: MemberProgress | undefined, zxid: bigint): NeededFiles {
  const snapshots = [files.snapshot, recorded?.snapshot].flatMap((name) => name ?? []);
  const [snapshot = null] = snapshotsIn(snapshots);
  const recordedLogs = recorded?.logs ?? [];
  const known = [...files.logs, ...files.damagedLogs, ...files.lostOpenLogs, ...recordedLogs];
  const logs = logsBetween(known, zxidIn(snapshot), zxid);
  return { snapshot, logs: logsIn(snapshot === recorded?.snapshot ? [...recordedLogs, ...logs] : logs) };
}

/** Returns the logs that are certainly needed to get from a snapshot to a transaction. */
function logsBetween(names: readonly string[], snapshot: bigint, zxid: bigint): string[] {
  if (zxid <= snapshot) return [];
  const logs = logsIn(names).filter((name) => zxidIn(name) <= zxid);
  const earlier = logs.filter((name) => zxidIn(name) <= snapshot);
  const later = logs.slice(earlier.length);
  const needsEarlier = later[0] === undefined || checkContinuity(snapshot, zxidIn(later[0])) === 'gap';
  return needsEarlier ? [...earlier.slice(-1), ...later] : later;
}

/** Returns the files that would be missing or damaged at the server's next startup. Pure. */
export function missingFiles(files: RunningFiles, recorded: MemberProgress | undefined): string[] {
  const needed = neededFiles(files, recorded, BigInt(recorded?.zxid ?? 0));
  // A server also opens the last log before its snapshot, even if it needs no transaction from it.
  const opened = logsSince([...files.logs, ...files.damagedLogs], zxidIn(files.snapshot));
  const unusable = [...needed.logs, ...opened].filter((name) => !files.logs.includes(name));
  const logs = logsIn([...unusable, ...files.lostOpenLogs]);
  if (files.snapshot === null) return ['all snapshots', ...logs];
  if (zxidIn(needed.snapshot) > zxidIn(files.snapshot)) return [String(needed.snapshot), ...logs];
  const [oldest] = files.logs;
  const hasGap = oldest !== undefined && checkContinuity(zxidIn(files.snapshot), zxidIn(oldest)) === 'gap';
  return logs.length === 0 && hasGap ? [`the logs before ${oldest}`] : logs;
}
