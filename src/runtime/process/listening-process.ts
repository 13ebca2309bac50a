/**
 * Finds the local process that listens on a TCP port, from Linux's /proc or else with lsof, which macOS includes.
 * Processes that this user may not inspect are not found.
 */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { hasProc } from './process-table.js';
import { runHelper } from './run-helper.js';
import { ignoreError } from '../ignore-error.js';

export interface ListeningProcess {
  readonly pid: number;
  readonly command: string;
}

const LISTEN_STATE = '0A';
const LSOF_TIMEOUT_MS = 3000;
const UNREADABLE_PROCESS = 'The process may have exited, or belong to another user';

async function listeningInodes(port: number): Promise<ReadonlySet<string>> {
  const readTable = (path: string): Promise<string> =>
    readFile(path, 'utf8').catch(ignoreError('The system may not support this version of IP', { fallback: '' }));
  const tables = await Promise.all(['/proc/net/tcp', '/proc/net/tcp6'].map(readTable));
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0');
  const inodes = tables.flatMap((table) =>
    table
      .split('\n')
      .slice(1)
      .map((line) => line.trim().split(/\s+/))
      .filter((fields) => fields[3] === LISTEN_STATE && fields[1]?.endsWith(`:${hexPort}`))
      .map((fields) => fields[9] ?? ''),
  );
  return new Set(inodes);
}

/** Returns the first process that has a listening socket on the port, or undefined. */
export function findListeningProcess(port: number): Promise<ListeningProcess | undefined> {
  return hasProc() ? findInProc(port) : findWithLsof(port);
}

async function findWithLsof(port: number): Promise<ListeningProcess | undefined> {
  const env = { PATH: ['/usr/sbin', '/usr/bin', process.env['PATH']].filter(Boolean).join(':') };
  // With -F, lsof prints one field on each line, and the first letter identifies the field.
  const command = ['lsof', '-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc'] as const;
  const { stdout } = await runHelper(command, { timeoutMs: LSOF_TIMEOUT_MS, env });
  const [, pid, name = ''] = /^p(\d+)\nc(.*)$/m.exec(stdout) ?? [];
  return pid === undefined ? undefined : { pid: Number(pid), command: name };
}

async function findInProc(port: number): Promise<ListeningProcess | undefined> {
  const inodes = await listeningInodes(port);
  if (inodes.size === 0) return undefined;
  const entries = await readdir('/proc').catch(ignoreError('Naming the process is optional', { fallback: [] }));
  for (const pid of entries.filter((name) => /^\d+$/.test(name))) {
    if (!(await hasSocket(pid, inodes))) continue;
    const command = await readFile(`/proc/${pid}/comm`, 'utf8').catch(
      ignoreError(UNREADABLE_PROCESS, { fallback: '' }),
    );
    return { pid: Number(pid), command: command.trim() };
  }
  return undefined;
}

/** Whether a process has one of these sockets open. */
async function hasSocket(pid: string, inodes: ReadonlySet<string>): Promise<boolean> {
  // These errors are not logged: most processes belong to other users, and descriptors are closed all the time.
  const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => []);
  for (const descriptor of descriptors) {
    const target = await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '');
    const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1];
    if (inodes.has(inode ?? '')) return true;
  }
  return false;
}
