/** The form of a row in the table of log patterns. */
import type { Remedy } from '../fixes/remedy.js';
import { MIB } from '../../../runtime/bytes.js';

export type LogKind =
  | 'id-not-listed'
  | 'myid-missing'
  | 'myid-invalid'
  | 'data-elsewhere'
  | 'heap-full'
  | 'memory-full'
  | 'disk-full'
  | 'permissions'
  | 'read-only-disk'
  | 'open-files'
  | 'port-in-use'
  | 'address-not-local'
  | 'unresolved-name'
  | 'election-on-loopback'
  | 'no-client-port'
  | 'directories-mixed'
  | 'transaction-too-large'
  | 'epoch-files'
  | 'snapshots-missing'
  | 'log-gap'
  | 'log-damaged'
  | 'data-damaged'
  | 'java-options'
  | 'invalid-config'
  | 'key-store'
  | 'duplicate-id'
  | 'epoch-ahead'
  | 'quorum-tls'
  | 'quorum-authentication'
  | 'leader-unreachable'
  | 'peer-unreachable'
  | 'init-timeout'
  | 'sync-timeout'
  | 'digest-mismatch'
  | 'slow-fsync'
  | 'jvm-pause'
  | 'client-ahead'
  | 'request-too-large'
  | 'authentication'
  | 'client-tls'
  | 'connection-limit'
  | 'quota'
  | 'exception';

/**
 * Decides how long a line counts.
 * - `fatal`: the server cannot serve. It counts until the server serves again.
 * - `peer`: the server cannot work with another member. It counts while it is recent and the server has not joined a
 *   quorum since.
 * - `incident`: it counts while it is recent, unless the server has been restarted since.
 */
export type LogScope = 'fatal' | 'peer' | 'incident';

export interface LogFix {
  /** For any server, in the terms of zoo.cfg. */
  readonly general: string;
  /** For a container of the official image. */
  readonly image?: string;
  /** For an ensemble of zkd: the flags of `cluster up`. */
  readonly flags?: readonly string[];
}

/** The named groups of a match. `peer` is the id of another member, and `client` the address of a client. */
export type Captures = Readonly<Partial<Record<string, string>>>;

export interface LogPattern {
  readonly kind: LogKind;
  readonly scope: LogScope;
  /** Is matched against a message together with its exceptions, one on each line. */
  readonly regex: RegExp;
  /** Captures further evidence from the last earlier message that it matches. */
  readonly context?: RegExp;
  /** A sentence that completes "member 1: ..." and "its log shows that ...". */
  readonly cause: (captures: Captures) => string;
  readonly fix: (captures: Captures) => LogFix;
  /** What `status` and `up` suggest for an ensemble of zkd. By default they suggest reading the log. */
  readonly remedy?: (captures: Captures) => Remedy;
  /** Rejects a match by its values. */
  readonly accepts?: (captures: Captures) => boolean;
  /** Rejects a match by the other lines since the server's start. */
  readonly requires?: (lines: readonly string[]) => boolean;
  /** How many matches it takes, if healthy servers also log a few. */
  readonly minCount?: (captures: Captures) => number;
  /** A recent match is also reported for a server that serves: since its last start, or also from before. */
  readonly whileServing?: 'this-run' | 'any-run';
  /** A server with this fatal fault serves no client, although its log shows that it has joined a quorum. */
  readonly persistsInQuorum?: true;
}

/** A pattern in a list that has one scope. */
export type PatternRow = Omit<LogPattern, 'scope'>;

/** Matches an address as Java prints it, `name/1.2.3.4:5`, and captures it without the name and the port. */
export const CLIENT_ADDRESS = String.raw`[^\s/]*/(?<client>\S+?):\d+(?![\w:.\]])`;

/** Removes what Java adds to an address that has no name, or does not resolve. */
export const simplifyAddress = (address = ''): string => address.replace(/^\/|\/<unresolved>/, '');

/** Beyond this, a length is no real request or transaction, but damage or another protocol. */
const MAX_PLAUSIBLE_BYTES = 256 * MIB;
export const isPlausibleLength = ({ bytes }: Captures): boolean => Number(bytes) <= MAX_PLAUSIBLE_BYTES;

/** Returns a value of jute.maxbuffer that admits so many bytes. */
export const bufferSizeFor = (bytes: number): number => 2 ** Math.ceil(Math.log2(bytes));

export function suggestLargerBuffer({ bytes }: Captures): LogFix {
  const setting = `jute.maxbuffer=${bufferSizeFor(Number(bytes))}`;
  return {
    general: `Start all servers and clients with the Java option -D${setting}`,
    image: `Add -D${setting} to JVMFLAGS of all servers, and give the clients the same limit`,
    flags: ['--set', setting],
  };
}

/** Returns the evidence in parentheses, or nothing if the line has none. */
export const formatDetail = (evidence: string | undefined): string => (evidence ? ` (${evidence})` : '');
