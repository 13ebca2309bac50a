/** Finds files that were deleted under a running server, which has the data in its memory only. */
import { posix } from 'node:path';
import type { Engine } from '../../../engine/index.js';
import { filesOfKind, isGap, logsBetween, zxidOfFile } from '../../model/data-names.js';
import type { MemberProgress } from '../../model/progress.js';
import LIST_FILES from './list-files.sh';

export interface RunningFiles {
  /** See `MemberProgress.process`. */
  readonly process: string;
  readonly listedAt: string;
  /** The newest snapshot that is written to its end. */
  readonly snapshot: string | null;
  readonly isWritingSnapshot: boolean;
  readonly logs: readonly string[];
  /** Logs that no longer exist, although the server writes to them. */
  readonly deletedLogs: readonly string[];
  /** Its copy of the record. */
  readonly progress: string;
}

/** Only files that are open for writing: a backup reads some, too. */
const OPEN_FILE = /^l.w.* -> (\/data(?:log)?\/version-2\/\S+)( \(deleted\))?$/gm;

/** Undefined if the container cannot run the listing. */
export async function listRunningFiles(engine: Engine, container: string): Promise<RunningFiles | undefined> {
  const { stdout } = await engine.exec(container, { command: ['sh', '-c', LIST_FILES] });
  const text = stdout.toString('utf8');
  const values = (key: string): string[] =>
    text.split('\n').flatMap((line) => (line.startsWith(`${key} `) ? [line.slice(key.length + 1)] : []));
  const [process] = values('process');
  const seconds = Number(values('time')[0]);
  if (process === undefined || !Number.isInteger(seconds)) return undefined;
  const open = Array.from(text.matchAll(OPEN_FILE), ([, path = '', deleted]) => ({
    name: posix.basename(path),
    isDeleted: deleted !== undefined,
  }));
  const finished = values('file').filter((file) => open.every(({ name }) => name !== file));
  const deleted = open.filter(({ isDeleted }) => isDeleted).map(({ name }) => name);
  return {
    process,
    listedAt: new Date(seconds * 1000).toISOString(),
    snapshot: filesOfKind('snapshot', finished).at(-1) ?? null,
    isWritingSnapshot: open.some(({ name }) => name.startsWith('snapshot.')),
    logs: filesOfKind('log', values('file')),
    deletedLogs: filesOfKind('log', deleted),
    progress: values('progress')[0] ?? '',
  };
}

export type NeededFiles = Pick<MemberProgress, 'snapshot' | 'logs'>;

/** Returns the files that the member needs to get to `zxid`, including recorded ones that are gone. Pure. */
export function neededFiles(files: RunningFiles, recorded: MemberProgress | undefined, zxid: bigint): NeededFiles {
  const snapshots = [files.snapshot, recorded?.snapshot].flatMap((name) => name ?? []);
  const snapshot = filesOfKind('snapshot', snapshots).at(-1) ?? null;
  const recordedLogs = recorded?.logs ?? [];
  const logs = logsBetween([...files.logs, ...files.deletedLogs, ...recordedLogs], zxidOfFile(snapshot), zxid);
  return { snapshot, logs: filesOfKind('log', snapshot === recorded?.snapshot ? [...recordedLogs, ...logs] : logs) };
}

/** Names what the server would miss at its next start; empty if its files are complete. Pure. */
export function missingFiles(files: RunningFiles, recorded: MemberProgress | undefined): string[] {
  const needed = neededFiles(files, recorded, BigInt(recorded?.zxid ?? 0));
  const logs = filesOfKind('log', [...needed.logs.filter((name) => !files.logs.includes(name)), ...files.deletedLogs]);
  if (files.snapshot === null) return ['all snapshots', ...logs];
  if (zxidOfFile(needed.snapshot) > zxidOfFile(files.snapshot)) return [String(needed.snapshot), ...logs];
  const [oldest] = files.logs;
  const hasGap = oldest !== undefined && isGap(zxidOfFile(files.snapshot), zxidOfFile(oldest));
  return logs.length === 0 && hasGap ? [`the logs before ${oldest}`] : logs;
}
