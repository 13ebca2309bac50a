/** Finds the problems in the log of a client, and separates causes from their consequences. Pure. */
import { quoteLog, RECENT_LOG_MS, type LogEntry } from '../server-log/index.js';
import { isClientEntry, matchRow } from './classify.js';
import { mentionsFailure } from './system-errors.js';
import { readClientHistory, type Connect, type Incident } from './incidents.js';
import type { ClientRow } from './tables/row.js';

export interface ClientProblem {
  readonly row: ClientRow;
  /** The deciding line, without secrets. */
  readonly quote: string;
  readonly first: LogEntry;
  readonly last: LogEntry;
  readonly count: number;
  /** The servers that the client used or tried. */
  readonly servers: readonly string[];
  readonly session: string | undefined;
  /** The entry which shows that the client has connected after the last failure. */
  readonly recovery: LogEntry | undefined;
  /** Whether the client only had to wait for a server before its first connection. */
  readonly isStartupDelay: boolean;
}

export interface ClientAnalysis {
  /** The last line since the last connection that reports a failure with ZooKeeper, which no table knows. */
  readonly unknownFailure: string | undefined;
  /** The fatal error with which the log ends, if no table knows it. It may have nothing to do with ZooKeeper. */
  readonly unknownExit: string | undefined;
  /** Like `unknownExit`, but any exception counts. Use it only for an application that is known to have exited. */
  readonly lastError: string | undefined;
  /** The entries that are about ZooKeeper, without the data of requests. */
  readonly entries: readonly LogEntry[];
  /** The problems of the last ten minutes that had any. Causes come first. */
  readonly problems: readonly ClientProblem[];
  /** The other problems of that period. They say nothing new, but can show that a failure lasts. */
  readonly consequences: readonly ClientProblem[];
  readonly connects: readonly Connect[];
  /** The entries about a failed authentication after which the client has worked without SASL. */
  readonly saslFallbacks: ReadonlySet<LogEntry>;
  /** The time of the application's last entry, or NaN. */
  readonly endMs: number;
}

const MAX_PROBLEMS = 4;
/** These failures say only that a connection has ended, which every cause in the connection explains. */
const VAGUE_FAMILIES = ['disconnected', 'handshake-closed', 'reconnect-closed', 'no-response', 'connect-timeout'];
/** A client that does not authenticate gets these errors. */
const DENIALS = ['no-auth', 'invalid-acl', 'auth-required'];
const LOGIN_FAILURES = ['kerberos-principal', 'kerberos-clock', 'kerberos-ticket', 'jaas-login', 'sasl-fips'];
const AUTHENTICATION_FAMILIES = [...LOGIN_FAILURES, 'jaas-section', 'auth-failed', 'auth-required'];
/** The families that replace a family, because they describe the same failure more precisely. */
const MORE_PRECISE: Readonly<Record<string, readonly string[]>> = {
  'auth-failed': LOGIN_FAILURES,
  'kerberos-ticket': ['kerberos-principal', 'kerberos-clock'],
  // ZooKeeper 3.4 does not log that a lookup has failed, but 3.5 does.
  'old-client': ['unresolved-name'],
  'connection-loss': ['not-connected'],
  suspended: ['not-connected', 'connection-loss', 'expired'],
};
/** An application may report a failed request shortly after its client has connected again. */
const AFTERMATH_MS = 10_000;

/** An application that still logs this long after a fatal error has survived it. */
export const MAX_SHUTDOWN_MS = 60_000;
/** A client that keeps failing logs an attempt at least this often. */
export const MAX_RETRY_PAUSE_MS = 120_000;
/** A topic or a field may be named "fatal", so only whole phrases count. */
const ANNOUNCES_EXIT =
  /(?<!non-|not )\bfatal (?:error|exception|fault)\b|^(?:shut ?down|shutting down|exiting|halting|could not start)\b/i;
/** Java and Go print these without a level. */
const RUNTIME_EXIT =
  /^(?:Exception in thread "main"|Terminating due to java\.|# A fatal error has been detected|panic: )/;

const isFatal = ({ level, message }: LogEntry): boolean =>
  level === 'FATAL' || (level === 'ERROR' && ANNOUNCES_EXIT.test(message)) || RUNTIME_EXIT.test(message);

/** A program that exits after such an entry has usually failed because of it. */
const isOwnException = (entry: LogEntry): boolean =>
  ['', 'ERROR'].includes(entry.level) && entry.exceptions.length > 0 && !isClientEntry(entry);

/** Clients without a table of their own, such as ClickHouse, word some errors as Java's client does. */
const isKnownFailure = (entry: LogEntry): boolean => mentionsFailure(entry.text) && matchRow(entry) !== undefined;

export function analyzeClientLog(allEntries: readonly LogEntry[]): ClientAnalysis {
  const entries = allEntries.filter((entry) => isClientEntry(entry) || isKnownFailure(entry)).map(withClientSecrets);
  const { incidents, connects } = readClientHistory(entries, allEntries);
  const problems = groupByFamily(selectRecent(incidents)).flatMap((series) => toProblem(series, connects) ?? []);
  const relevant = problems.filter((problem) => !isExplained(problem, problems));
  const reported = relevant.toSorted(bySpecificity).slice(0, MAX_PROBLEMS);
  const endMs = allEntries.at(-1)?.timeMs ?? NaN;
  const connectedAt = connects.at(-1)?.entry.lineIndex ?? -1;
  const failure = allEntries.findLast(
    (entry) => entry.lineIndex > connectedAt && mentionsFailure(entry.text) && !matchRow(entry),
  );
  const sinceConnect = allEntries.filter(({ lineIndex }) => lineIndex > connectedAt);
  const unknownFailure = failure && quoteLog(failure.message, withClientSecrets(failure).secrets);
  return {
    entries,
    connects,
    saslFallbacks: findSaslFallbacks(incidents, relevant, connectedAt),
    endMs,
    unknownFailure,
    unknownExit: quoteLastError(sinceConnect, entries, isFatal),
    lastError: quoteLastError(sinceConnect, entries, (entry) => isFatal(entry) || isOwnException(entry)),
    problems: reported,
    consequences: problems.filter((problem) => !reported.includes(problem) && !isAboutJaasSection(problem)),
  };
}

const rankOf = ({ row }: ClientProblem): number => ['cause', 'transient', 'symptom'].indexOf(row.nature);

/** Orders problems so that the one which says the most comes first. */
export const bySpecificity = (a: ClientProblem, b: ClientProblem): number => rankOf(a) - rankOf(b);

export const isAboutAuthentication = ({ row }: ClientProblem): boolean => AUTHENTICATION_FAMILIES.includes(row.family);

const isAboutJaasSection = ({ row }: Incident | ClientProblem): boolean => row.family === 'jaas-section';

function findSaslFallbacks(
  incidents: readonly Incident[],
  problems: readonly ClientProblem[],
  connectedAt: number,
): Set<LogEntry> {
  if (problems.some(isAboutJaasSection)) return new Set();
  const entries = incidents.filter(isAboutJaasSection).map(({ entry }) => entry);
  return new Set(entries.filter(({ lineIndex }) => lineIndex < connectedAt));
}

function quoteLastError(
  sinceConnect: readonly LogEntry[],
  clientEntries: readonly LogEntry[],
  isError: (entry: LogEntry) => boolean,
): string | undefined {
  const fatal = sinceConnect.findLast(isError);
  if (!fatal || (sinceConnect.at(-1)?.timeMs ?? NaN) - fatal.timeMs > MAX_SHUTDOWN_MS) return undefined;
  if (clientEntries.some((entry) => entry.lineIndex === fatal.lineIndex && matchRow(entry))) return undefined;
  return quoteExceptions(withClientSecrets(fatal));
}

/** An outer exception often has the URL of a request, whose path or query can contain a token of any form. */
const URL_PATH = /(?<=\bhttps?:\/\/[^\s/"']{1,300}\/)[^\s"']+/g;

/** The innermost exception says what has gone wrong, but only the outermost says what the program was doing. */
function quoteExceptions({ text, message, exceptions, secrets }: LogEntry): string {
  const first = quoteLog(exceptions[0] ?? message, [...(secrets ?? []), URL_PATH]);
  const last = quoteLog(exceptions.at(-1) ?? message, secrets);
  // Without these words, the exceptions are unrelated, or the last one is the outermost, as in Python.
  if (!text.includes('Caused by: ')) return last;
  return first.includes(last) ? first : `${first}; caused by ${last}`;
}

/**
 * An application may log for hours after its last problem, so the period ends with that problem. Errors of requests may
 * be routine, so they do not push a failure of the connection out of the period.
 */
function selectRecent(incidents: readonly Incident[]): Incident[] {
  const endMs = {
    connection: incidents.findLast(({ row }) => row.scope === 'connection')?.entry.timeMs ?? NaN,
    request: incidents.at(-1)?.entry.timeMs ?? NaN,
  };
  return incidents.filter(({ row, entry }) => !(endMs[row.scope] - entry.timeMs > RECENT_LOG_MS));
}

function groupByFamily(incidents: readonly Incident[]): Incident[][] {
  return [...Map.groupBy(incidents, ({ row }) => row.family).values()];
}

function toProblem(series: readonly Incident[], connects: readonly Connect[]): ClientProblem | undefined {
  const [first] = series;
  const last = series.at(-1);
  if (!first || !last) return undefined;
  const recovery = connects.find(({ entry }) => entry.lineIndex > last.entry.lineIndex);
  const isBeforeFirstSession = recovery !== undefined && recovery === connects[0] && first.session === undefined;
  return {
    row: first.row,
    quote: quoteLog(first.line, first.entry.secrets),
    first: first.entry,
    last: last.entry,
    count: series.length,
    servers: [...new Set(series.flatMap(({ server }) => server ?? []))],
    session: first.session,
    recovery: recovery?.entry,
    isStartupDelay: first.row.nature === 'transient' && isBeforeFirstSession,
  };
}

/** Returns whether another problem explains this one, or makes it irrelevant. */
function isExplained(problem: ClientProblem, problems: readonly ClientProblem[]): boolean {
  const { row, recovery } = problem;
  const others = problems.filter((other) => other !== problem && !other.isStartupDelay);
  const hasFamily = (families: readonly string[] = []): boolean =>
    others.some((other) => families.includes(other.row.family));
  if (hasFamily(MORE_PRECISE[row.family])) return true;
  // A client tries both addresses of localhost, and a container may have none for IPv6.
  if (problem.quote.includes('Cannot assign requested address') && hasFamily(['refused'])) return true;
  // Many applications have a JAAS file for other purposes, so this matters only if the servers need SASL.
  if (isAboutJaasSection(problem)) return (recovery !== undefined || others.length > 0) && !hasFamily(DENIALS);
  if (row.nature === 'cause' || row.family === 'expired') return false;
  if (row.scope === 'request') return others.some((other) => other.row.nature === 'cause');
  const hasCause = others.some((other) => endsConnection(other.row) && !isOverBefore(other, problem.first));
  if (row.nature === 'transient') return hasCause && VAGUE_FAMILIES.includes(row.family);
  return hasCause || others.some((other) => other.row.nature === 'transient' && !isOverBefore(other, problem.first));
}

/** A server closes the connection after a request that it does not know. */
export const endsConnection = ({ nature, scope, family }: ClientRow): boolean =>
  nature === 'cause' && (scope === 'connection' || family === 'unimplemented');

/** Returns whether the client had recovered from a problem well before a later event. */
export const isOverBefore = ({ recovery }: ClientProblem, later: Pick<LogEntry, 'timeMs'>): boolean =>
  later.timeMs - (recovery?.timeMs ?? NaN) > AFTERMATH_MS;

/** The clients print a whole request with these errors, and its data may be a secret. */
const PACKET = /(?:for a packet with details|occurred for the packet|deserialization of request):? ?(?<secret>.+)/dg;
/** Matches the credentials of the scheme `digest`, as in an ACL or a command of zkCli.sh. */
const DIGEST = /(?<=\bdigest\W{1,4}[\w.@-]{1,100}:)[^\s'",]+/g;

/** Returns an entry whose quotes also omit the requests and the credentials of a client. */
function withClientSecrets(entry: LogEntry): LogEntry {
  return { ...entry, secrets: [...(entry.secrets ?? []), PACKET, DIGEST] };
}
