/** The mark of a process tree. It starts with the id of the zkd process that has started the tree's command. */
import { randomUUID } from 'node:crypto';
import { procTable } from './proc-table.js';
import { hasProc } from './process-table.js';

export const createMark = (): string => `${process.pid}.${randomUUID()}`;

/**
 * Whether a process is known to be a daemon of a command that zkd runs: its session was started by a process of that
 * command, and not by zkd. Only `/proc` shows that, and only while the session's leader is running.
 */
export function isDaemonOfCommand(pid: number): boolean {
  const info = hasProc() ? procTable.find(pid) : undefined;
  const mark = info?.readMarks().at(-1) ?? '';
  const owner = /^(\d+)\./.exec(mark)?.[1];
  if (info?.session === undefined || owner === undefined) return false;
  const leader = procTable.find(info.session);
  return leader !== undefined && leader.readMarks().includes(mark) && leader.parent !== Number(owner);
}
