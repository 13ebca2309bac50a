/**
 * Finds out whether stdin has data that is meant for this command. It may instead belong to a `while read` loop, or be
 * an idle pipe of cron, ssh or a CI runner. Only Linux shows enough to tell them apart.
 */
import { closeSync, constants, fstatSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { hasSystemCode } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import type { InputStream } from '../command-context.js';
import { isRedirected } from './redirected-input.js';

/**
 * - `file`: a regular file that is not empty, and of which nothing has been read.
 * - `pipe`: a pipe that was made for this command alone, and that has data. Its first byte is consumed.
 * - `open-pipe`: a pipe that was made for this command alone, and that has no data yet.
 * - `unknown`: another pipe or a file that may have data for this command. Nothing is consumed.
 * - `none`: anything else.
 */
export type OwnInput = 'file' | 'pipe' | 'open-pipe' | 'unknown' | 'none';

/** The previous command of a pipeline starts together with zkd, and may need a moment for its first byte. */
const WRITER_TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 20;
/** These programs keep stdin open only to pass it to their one command. */
const WRAPPERS = ['sudo', 'time', 'timeout'];

export async function findOwnInput(stdin: InputStream): Promise<OwnInput> {
  const { fd } = stdin;
  if (fd === undefined || !isRedirected(stdin)) return 'none';
  try {
    const target = readlinkSync(`/proc/self/fd/${fd}`);
    if (!target.startsWith('pipe:')) return examineFile(fd);
    return isOwnPipe(target) ? await examineOwnPipe(fd) : 'unknown';
  } catch (error) {
    logIgnoredError('Only Linux shows the files of a process, and only to its user', error);
    return 'unknown';
  }
}

function examineFile(fd: number): OwnInput {
  // Any process can open a named pipe.
  if (!fstatSync(fd).isFile()) return 'unknown';
  return /^pos:\s+0$/m.test(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8')) ? 'file' : 'none';
}

/** Returns whether the caller has closed both ends of the pipe, as a shell does, and no other command reads it. */
function isOwnPipe(pipe: string): boolean {
  const ownPids = [process.pid];
  let caller = readProcess(process.ppid);
  for (; WRAPPERS.includes(caller.name); caller = readProcess(caller.parentPid)) ownPids.push(caller.pid);
  // ssh forwards its stdin unasked, and that may have the lines of a loop on the other machine.
  if (caller.name.startsWith('sshd')) return false;
  // A shell need not have the pipe of a loop as its own stdin.
  const callerFds = readdirSync(`/proc/${caller.pid}/fd`);
  if (callerFds.some((fd) => findOpenFile(caller.pid, fd) === pipe)) return false;
  const otherPids = listPids().filter((pid) => !ownPids.includes(pid));
  return !otherPids.some((pid) => findOpenFile(pid, '0') === pipe);
}

function readProcess(pid: number): { readonly pid: number; readonly name: string; readonly parentPid: number } {
  const [, name = '', parentPid] = /^\d+ \((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? [];
  return { pid, name, parentPid: Number(parentPid) };
}

const listPids = (): number[] => readdirSync('/proc').map(Number).filter(Number.isInteger);

function findOpenFile(pid: number, fd: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/fd/${fd}`);
  } catch (error) {
    // The file was just closed, or the process belongs to another user.
    if (hasSystemCode(error, 'ENOENT') || hasSystemCode(error, 'EACCES')) return undefined;
    throw error;
  }
}

async function examineOwnPipe(fd: number): Promise<OwnInput> {
  // A read from stdin itself could block for ever.
  const pipeFd = openSync(`/proc/self/fd/${fd}`, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const deadlineMs = performance.now() + WRITER_TIMEOUT_MS;
    for (;;) {
      const input = probePipe(pipeFd);
      if (input !== 'open-pipe' || performance.now() >= deadlineMs) return input;
      await sleep(POLL_INTERVAL_MS);
    }
  } finally {
    closeSync(pipeFd);
  }
}

function probePipe(fd: number): OwnInput {
  try {
    return readSync(fd, Buffer.alloc(1)) > 0 ? 'pipe' : 'none';
  } catch (error) {
    if (hasSystemCode(error, 'EAGAIN')) return 'open-pipe';
    throw error;
  }
}
