/**
 * The process group that a command on a terminal shares with zkd. On systems that hide the environments of processes,
 * this group is the only way to find a process whose parent exited before zkd could list it, as in `(worker &)`. Pure.
 */
import type { ProcessIdentity, ProcessInfo } from './process-info.js';

export interface SharedGroup {
  readonly id: number;
  /**
   * Whether zkd leads the group and was alone in it before the command started. If so, every orphan in the group comes
   * from the command. Otherwise orphans may also come from a script that started zkd, or from another part of its
   * pipeline.
   */
  readonly isExclusive: boolean;
  /** The processes that were in the group before the command started, and so do not belong to it. They include zkd. */
  readonly outsiders: readonly ProcessIdentity[];
}

/** Returns the group of process `pid`, or undefined if that process is not listed. */
export function findSharedGroup(pid: number, nonMembers: readonly ProcessInfo[]): SharedGroup | undefined {
  const id = nonMembers.find((info) => info.pid === pid)?.group;
  if (id === undefined) return undefined;
  const inGroup = nonMembers.filter(({ group }) => group === id);
  const outsiders = inGroup.map((info) => ({ pid: info.pid, startedAt: info.startedAt }));
  return { id, isExclusive: id === pid && outsiders.length === 1, outsiders };
}

/** Selects the processes that have appeared in the group since the command's start, and have no parent in it. */
export function selectOrphans({ id, outsiders }: SharedGroup, running: readonly ProcessInfo[]): ProcessInfo[] {
  const inGroup = running.filter(({ group }) => group === id);
  const pids = new Set(inGroup.map(({ pid }) => pid));
  const isOutsider = (info: ProcessInfo): boolean =>
    outsiders.some(({ pid, startedAt }) => pid === info.pid && startedAt === info.startedAt);
  return inGroup.filter((info) => !pids.has(info.parent) && !isOutsider(info));
}
