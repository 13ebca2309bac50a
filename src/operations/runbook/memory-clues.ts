/** Finds out what a server without a quorum has in its memory, because it does not report its zxid. */
import { ifAvailable, runScript, type ServerAccess } from '../../servers/access/index.js';
import { versionFoldersOf, type ServerCopy } from '../../servers/copies/index.js';
import FIND_DELETED_LOG from './find-deleted-log.sh';

export interface MemoryClues {
  /** The zxid with which the server last voted for itself. */
  readonly votedZxid?: bigint;
  readonly deletedLog?: DeletedLog;
}

/** A transaction log that exists only as long as the server keeps it open. */
export interface DeletedLog {
  /** The file in /proc from which it can still be read. */
  readonly descriptor: string;
  readonly folder: string;
  readonly name: string;
}

/** A server repeats its vote at least once a minute, between the stack traces of its failed connections. */
const LOG_LINES = 5000;
/** An observer votes with the lowest signed number. */
const OBSERVER_VOTE = 1n << 63n;

export async function readMemoryClues(
  access: ServerAccess,
  copy: ServerCopy,
  signal: AbortSignal,
): Promise<MemoryClues> {
  const log = ifAvailable(await access.readLog({ tail: LOG_LINES, signal }));
  const lines = log?.lines.map(({ line }) => line) ?? [];
  return {
    votedZxid: findOwnVote(lines, copy.myId ?? NaN),
    deletedLog: await findDeletedLog(access, copy),
  };
}

export function findOwnVote(lines: readonly string[], id: number): bigint | undefined {
  const election = `My id = +${id}, proposed zxid=`;
  const notification = `n\\.sid:${id}, n\\.state:LOOKING, n\\.leader:${id}, .*n\\.zxid:`;
  const pattern = new RegExp(`(?:${election}|${notification})(0x[0-9a-f]+)`);
  const vote = lines.flatMap((line) => pattern.exec(line)?.[1] ?? []).at(-1);
  return vote === undefined || BigInt(vote) >= OBSERVER_VOTE ? undefined : BigInt(vote);
}

async function findDeletedLog(access: ServerAccess, copy: ServerCopy): Promise<DeletedLog | undefined> {
  const pid = copy.process?.pid;
  if (pid === undefined) return undefined;
  const folder = versionFoldersOf(copy).datalog;
  const output = ifAvailable(await runScript(access, FIND_DELETED_LOG, [pid, folder]));
  const [, descriptor, name] = /^(\/proc\/\S+) (\S+)$/m.exec(output ?? '') ?? [];
  return descriptor && name ? { descriptor, folder, name } : undefined;
}
