/**
 * The process group that a command on a terminal shares with zkd. Where environments are hidden, this group is the only
 * way to find a process whose parent has exited before any listing, as in `(worker &)`. Pure.
 */
import type { ProcessIdentity, ProcessInfo } from './process-info.js';

export interface SharedGroup {
  readonly id: number;
  /**
   * Whether zkd leads the group and was alone in it, so that every orphan comes from the command. Otherwise a script
   * that has started zkd, or another part of its pipeline, can leave orphans there too.
   */
  readonly isExclusive: boolean;
  /** The processes in the group that do not belong to the command, listed before its start. They include zkd. */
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
