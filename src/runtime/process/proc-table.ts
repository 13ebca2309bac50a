/** Reads the process table from Linux's `/proc` (proc(5)). */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import { MARK_VARIABLE, type ListOptions, type ProcessInfo, type ProcessTable } from './process-info.js';
import { logIgnoredError } from '../ignore-error.js';
import { hasSystemCode } from '../../errors.js';

/** Limits a listing on a machine that keeps starting short-lived processes. */
const MAX_LISTING_ROUNDS = 100;

export const procTable: ProcessTable = { hidesEnvironments: false, list: listProcesses, find: readProcess };

/** A process may start a child and exit before it is read. So whenever one has ended, this looks for new ones. */
function listProcesses({ since }: ListOptions = {}): ProcessInfo[] {
  const seen = new Set<number>();
  const processes: ProcessInfo[] = [];
  for (let round = 0; round < MAX_LISTING_ROUNDS; round += 1) {
    const pids = listIds(since).filter((pid) => !seen.has(pid));
    for (const pid of pids) seen.add(pid);
    const found = pids.flatMap((pid) => readProcess(pid) ?? []);
    for (const info of found) processes.push(info);
    const running = found.filter(({ hasEnded }) => !hasEnded);
    if (running.length === pids.length) break;
  }
  return processes;
}

function listIds(since: number | undefined): readonly number[] {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return since === undefined ? all : startedSince(since, all);
}

/** Selects the ids from `first` to the newest one. Linux assigns ascending ids, and wraps around after the highest. */
function startedSince(first: number, pids: readonly number[]): readonly number[] {
  const last = Number(readText('/proc/loadavg')?.split(' ')[4]);
  if (!Number.isInteger(last)) return pids;
  if (first <= last) return pids.filter((pid) => first <= pid && pid <= last);
  return pids.filter((pid) => first <= pid || pid <= last);
}

function readProcess(pid: number): ProcessInfo | undefined {
  const text = readText(`/proc/${pid}/stat`);
  if (text === undefined) return undefined;
  // The name may contain any character, including brackets.
  const nameEnd = text.lastIndexOf(')');
  const fields = text.slice(nameEnd + 2).split(' ');
  const [state, parent, group, session] = fields;
  return {
    pid,
    name: text.slice(text.indexOf('(') + 1, nameEnd),
    hasEnded: state === 'Z' || state === 'X',
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    startedAt: fields[19] ?? '',
    ignores: (signal) => (Number(fields[30]) & (1 << (constants.signals[signal] - 1))) !== 0,
    readUid: () => readUid(pid),
    readMarks: () => readMarks(pid),
  };
}

function readUid(pid: number): number | undefined {
  try {
    return statSync(`/proc/${pid}`).uid;
  } catch (error) {
    logIgnoredError('The process may have exited', error);
    return undefined;
  }
}

function readMarks(pid: number): string[] {
  const prefix = `${MARK_VARIABLE}=`;
  const environment = readText(`/proc/${pid}/environ`)?.split('\0') ?? [];
  const variable = environment.find((entry) => entry.startsWith(prefix));
  return variable?.slice(prefix.length).split(' ') ?? [];
}

/** Reads a file in `/proc`. Returns undefined if the process has exited or belongs to another user. */
function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    // Each listing reads every process. Kernel threads, other users' processes and exited ones would flood the log.
    const isRoutine = hasSystemCode(error, 'EACCES', 'ESRCH', 'ENOENT');
    if (!isRoutine) logIgnoredError('The process is left out of the listing', error);
    return undefined;
  }
}
