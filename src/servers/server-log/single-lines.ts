/** Reads the messages of a server that can be understood without the lines around them. Pure. */
import { LOADING_FRAME } from './load-crash.js';

const SNAPSHOT_SYNC = /Getting a snapshot from leader (0x[\da-f]+)/;
const SESSION_EXPIRY = / - Expiring session (0x[0-9a-f]+),/;
const STACK_FRAME = /^\s+at \S+\(/;
const PROBE_LINE =
  /(?:ServerCnxn|FourLetterCommands)\b.{0,500}(?:Processing \w+ command from|The list of (?:known|enabled) four letter word commands)/;
/** Matches blank lines, stack frames, and the banner of zkServer.sh. */
const UNINFORMATIVE_LINE = /^\s*(?:$|at \S+\(|\.\.\. \d+ |ZooKeeper JMX enabled by default|Using config: )/;

/** Returns the zxid of the full snapshot that a server receives from its leader, if the line reports one. */
export function parseSnapshotSync(line: string): bigint | undefined {
  const zxid = SNAPSHOT_SYNC.exec(line)?.[1];
  return zxid === undefined ? undefined : BigInt(zxid);
}

/** Returns the id of the session that has expired, if the line reports one. */
export const parseExpiredSession = (line: string): string | undefined => SESSION_EXPIRY.exec(line)?.[1];

/**
 * Returns whether a line is worth keeping in the short excerpt of a log from which zkd finds a cause. Stack frames and
 * the lines caused by zkd's own queries would crowd out everything else.
 */
export function isEvidenceLine(line: string): boolean {
  if (LOADING_FRAME.test(line)) return true;
  return !STACK_FRAME.test(line) && !PROBE_LINE.test(line);
}

/** Returns whether a line is worth showing to a user who wants to know why a server has failed. */
export const isInformativeLine = (line: string): boolean => !UNINFORMATIVE_LINE.test(line);
