/**
 * Reads the process table with `ps`, on systems without `/proc`. It uses only what both Apple's ps (adv_cmds) and
 * procps support. The output contains the environments of processes, so it must never appear in an error.
 */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { basename } from 'node:path';
import { MARK_VARIABLE, type ProcessInfo, type ProcessTable } from './process-info.js';

/**
 * The options that list all processes with their environment, without truncating lines. They have no leading dash,
 * because `-e` would select processes instead of showing the environment.
 */
const LIST_ALL_OPTIONS = 'axeww';
/** The output columns. Each needs its own `-o`, because some versions of ps take everything after `=` as the header. */
const COLUMNS = ['pid', 'ppid', 'pgid', 'uid', 'stat', 'lstart', 'command'].flatMap((name) => ['-o', `${name}=`]);
/**
 * One line of the output. `lstart` has five words in the C locale: `Sat Mar  7 03:06:48 2026`. macOS prints the user
 * `nobody` as -2.
 */
const LINE = /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(-?\d+)\s+(\S+)\s+((?:\S+\s+){4}\d{4})\s*(.*)$/;
/**
 * Matches the value of {@link MARK_VARIABLE} in an environment that ps has printed. Only spaces separate the variables,
 * so a match can include the name of the next variable.
 */
const MARKS = new RegExp(` ${MARK_VARIABLE}=([^=]*)`, 'g');
const TIMEOUT_MS = 5000;

/** Returns the table that `program` prints. The program is looked up in the system's folders, then in `PATH`. */
export function psTable(program = 'ps'): ProcessTable {
  return {
    // Since macOS 11, the kernel hides the environment of protected programs such as /bin/sh and /bin/sleep.
    hidesEnvironments: true,
    list: ({ timeoutMs = TIMEOUT_MS } = {}) => runPs(program, [LIST_ALL_OPTIONS], timeoutMs),
    // If no process matches, ps exits with 1, just as after an error. To tell the two apart, zkd's own process is
    // always selected, too.
    find: (pid) => runPs(program, ['-ww', '-p', `${pid},${process.pid}`], TIMEOUT_MS).find((info) => info.pid === pid),
  };
}

function runPs(program: string, selection: readonly string[], timeoutMs: number): ProcessInfo[] {
  const path = ['/bin', '/usr/bin', process.env['PATH']].filter(Boolean).join(':');
  const result = spawnSync(program, [...selection, ...COLUMNS], {
    // A start time has to be the same text in every process that reads it.
    env: { PATH: path, LC_ALL: 'C', TZ: 'UTC0' },
    stdio: ['ignore', 'pipe', 'ignore'],
    encoding: 'latin1',
    maxBuffer: Infinity,
    timeout: Math.max(1, Math.ceil(Math.min(timeoutMs, TIMEOUT_MS))),
    killSignal: 'SIGKILL',
  });
  if (result.status !== 0) throw new Error(`ps ${describeFailure(result)}`);
  const processes = parsePs(result.stdout).filter(({ pid }) => pid !== result.pid);
  // Apple's ps exits with 0 and prints nothing if the kernel rejects its query.
  if (!processes.some(({ pid }) => pid === process.pid)) throw new Error('ps printed an incomplete list');
  return processes;
}

function describeFailure({ error, status, signal }: SpawnSyncReturns<string>): string {
  const cause: NodeJS.ErrnoException | undefined = error;
  const code = cause?.code;
  if (code === 'ENOENT') return 'is not installed';
  if (code === 'ETIMEDOUT') return 'timed out';
  if (code !== undefined) return `cannot be started (${code})`;
  return signal === null ? `exited with code ${status}` : `was killed by ${signal}`;
}

/** Parses the output of ps for the columns above. Pure. */
export function parsePs(output: string): ProcessInfo[] {
  return output.split('\n').flatMap((line) => {
    const match = LINE.exec(line);
    if (!match) return [];
    const [, pid, parent, group, uid, state = '', startedAt = '', command = ''] = match;
    const [program = ''] = command.split(' ', 1);
    return {
      pid: Number(pid),
      // Apple's ps prints the name in brackets if it cannot read the arguments.
      name: basename(program.replace(/^\((.*)\)$/, '$1')),
      hasEnded: /^[ZX]/.test(state),
      parent: Number(parent),
      group: Number(group),
      startedAt: startedAt.replaceAll(/\s+/g, ' '),
      readUid: () => Number(uid),
      readMarks: () => [...command.matchAll(MARKS)].flatMap(([, marks = '']) => marks.split(' ')),
    };
  });
}
