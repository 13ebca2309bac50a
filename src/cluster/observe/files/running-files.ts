/**
 * Finds data files that were deleted while a server was running. Without these files, the server's data exists only in
 * memory.
 */
import { posix } from 'node:path';
import type { Engine } from '../../../engine/index.js';
import { filesOfKind, isGap, logsBetween, zxidOfFile } from '../../model/data-names.js';
import type { MemberProgress } from '../../model/progress.js';
import LIST_FILES from './list-files.sh';

export interface RunningFiles {
  /** The identity of the server's process. See `MemberProgress.process`. */
  readonly process: string;
  readonly listedAt: string;
  /** The newest snapshot that has been written completely. */
  readonly snapshot: string | null;
  readonly isWritingSnapshot: boolean;
  readonly logs: readonly string[];
  /** Logs that no longer exist, although the server writes to them. */
  readonly deletedLogs: readonly string[];
  /** The member's copy of the progress record. */
  readonly progress: string;
}

/**
 * Matches data files that are open for writing. Files that are open for reading are ignored, because a backup may be
 * reading them.
 */
const OPEN_FILE = /^l.w.* -> (\/data(?:log)?\/version-2\/\S+)( \(deleted\))?$/gm;

/** Lists the data files of a running member. Returns undefined if its container cannot run the script. */
export async function listRunningFiles(engine: Engine, container: string): Promise<RunningFiles | undefined> {
  const { stdout } = await engine.exec(container, { command: ['sh', '-c', LIST_FILES] });
  const text = stdout.toString('utf8');
  const values = (key: string): string[] =>
    text.split('\n').flatMap((line) => (line.startsWith(`${key} `) ? [line.slice(key.length + 1)] : []));
  const [process] = values('process');
  const seconds = Number(values('time')[0]);
  if (process === undefined || !Number.isInteger(seconds)) return undefined;
  const openFiles = Array.from(text.matchAll(OPEN_FILE), ([, path = '', deleted]) => ({
    name: posix.basename(path),
    isDeleted: deleted !== undefined,
  }));
  const finished = values('file').filter((file) => openFiles.every(({ name }) => name !== file));
  const deleted = openFiles.filter(({ isDeleted }) => isDeleted).map(({ name }) => name);
  return {
    process,
    listedAt: new Date(seconds * 1000).toISOString(),
    snapshot: filesOfKind('snapshot', finished).at(-1) ?? null,
    isWritingSnapshot: openFiles.some(({ name }) => name.startsWith('snapshot.')),
    logs: filesOfKind('log', values('file')),
    deletedLogs: filesOfKind('log', deleted),
    progress: values('progress')[0] ?? '',
  };
}

export type NeededFiles = Pick<MemberProgress, 'snapshot' | 'logs'>;

/**
 * Returns the files that the member needs to load its data up to `zxid`. This includes files in `recorded` that no
 * longer exist. Pure.
 */
export function neededFiles(files: RunningFiles, recorded: MemberProgress | undefined, zxid: bigint): NeededFiles {
  const snapshots = [files.snapshot, recorded?.snapshot].flatMap((name) => name ?? []);
  const snapshot = filesOfKind('snapshot', snapshots).at(-1) ?? null;
  const recordedLogs = recorded?.logs ?? [];
  const logs = logsBetween([...files.logs, ...files.deletedLogs, ...recordedLogs], zxidOfFile(snapshot), zxid);
  return { snapshot, logs: filesOfKind('log', snapshot === recorded?.snapshot ? [...recordedLogs, ...logs] : logs) };
}

/** Returns the files that would be missing at the server's next startup. Pure. */
export function missingFiles(files: RunningFiles, recorded: MemberProgress | undefined): string[] {
  const needed = neededFiles(files, recorded, BigInt(recorded?.zxid ?? 0));
  const logs = filesOfKind('log', [...needed.logs.filter((name) => !files.logs.includes(name)), ...files.deletedLogs]);
  if (files.snapshot === null) return ['all snapshots', ...logs];
  if (zxidOfFile(needed.snapshot) > zxidOfFile(files.snapshot)) return [String(needed.snapshot), ...logs];
  const [oldest] = files.logs;
  const hasGap = oldest !== undefined && isGap(zxidOfFile(files.snapshot), zxidOfFile(oldest));
  return logs.length === 0 && hasGap ? [`the logs before ${oldest}`] : logs;
}
