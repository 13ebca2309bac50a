/** Follows a client through its log, because the meaning of a lost connection depends on what came before. Pure. */
import type { LogEntry } from '../server-log/index.js';
import { matchRow, type RowMatch } from './classify.js';
import { OTHER_CLIENT_CONNECTED } from './system-errors.js';
import { CLIENT_PAUSED, CONNECT_TIMEOUT, EXPIRED, HANDSHAKE_CLOSED, RECONNECT_CLOSED } from './tables/connection.js';
import type { ClientRow, TableRow } from './tables/row.js';
import { JAAS_SECTION } from './tables/security.js';

/** An entry that shows a failure. */
export interface Incident {
  readonly row: ClientRow;
  readonly entry: LogEntry;
  /** The message or the exception that shows the failure. */
  readonly line: string;
  /** The server that the client used or tried at that time. */
  readonly server: string | undefined;
  readonly session: string | undefined;
}

/** An entry that shows that the client has connected. */
export interface Connect {
  readonly entry: LogEntry;
  readonly session: string | undefined;
  /** Whether the log shows that this is the first connection of its session. */
  readonly startsSession: boolean;
}

export interface ClientHistory {
  readonly incidents: readonly Incident[];
  readonly connects: readonly Connect[];
}

interface ClientState {
  /** `resuming` means that the client tries to connect after it has had a session. */
  phase: 'unknown' | 'connecting' | 'resuming' | 'connected';
  server: string | undefined;
  session: string | undefined;
  timeoutMs: number | undefined;
  /** When the client lost its last connection. */
  lostAtMs: number | undefined;
  /** Whether the client was created, and has not connected yet. */
  isNewClient: boolean;
  isJaasSectionMissing: boolean;
}

const CONNECTED =
  /Session establishment complete|Zookeeper connection established|State change: (?:RE)?CONNECTED|state:SyncConnected|state changed \(SyncConnected\)|\[ZooKeeperClient[^\]]*\] Connected/;
const NEW_CLIENT = /Initiating client connection, connectString/;
const CONNECTING = /Opening socket connection to server|Connecting to \S+:\d+(?:, use_ssl|$)/;
export const SERVER =
  /(?:(?:to|for|on) server|Socket error occurred:|Connecting to) '?(?<name>[\w.-]*)(?:\/<unresolved>)?(?:\/(?<ip>[\w.:[\]]+)|\([^)]*\))?:(?<port>\d+)/;
const SESSION = /[Ss]ession(?: ?id)?(?: =|:)? (0x[0-9a-f]{2,})/;
const TIMEOUT = /negotiated timeout = (\d+)/;
/** Matches what Hadoop, HBase and Solr log after a pause of their own process. */
const PAUSE = /(?:We slept |Detected pause in JVM or host machine.{0,500}approximately )(\d+) ?ms/;

/** The default of kazoo, which does not log its timeout. */
const DEFAULT_TIMEOUT_MS = 10_000;
/** How far apart a process logs its pause and the failure that the pause has caused. */
const PAUSE_REPORT_MS = 10_000;
/** A client logs one failure in several messages. */
const SAME_FAILURE_MS = 500;
const LOSSES = ['disconnected', 'no-response'];

/** `entries` are those of the client library, and `allEntries` include those of the application. */
export function readClientHistory(entries: readonly LogEntry[], allEntries: readonly LogEntry[]): ClientHistory {
  const incidents: Incident[] = [];
  const connects: Connect[] = [];
  const state: ClientState = {
    phase: 'unknown',
    server: undefined,
    session: undefined,
    // An excerpt may show the timeout only for the next session.
    timeoutMs: entries.map(readTimeoutMs).find(Boolean),
    lostAtMs: undefined,
    isNewClient: false,
    isJaasSectionMissing: false,
  };
  for (const entry of entries) {
    const startsSession = state.isNewClient;
    advance(state, entry);
    if (showsConnection(entry)) connects.push({ entry, session: state.session, startsSession });
    const match = matchRow(entry);
    if (!match || match.row.nature === 'harmless') continue;
    const { server, session } = state;
    const rows = interpret(match, entry, state).map((row) => ({ ...row, scope: match.row.scope }));
    incidents.push(...rows.map((row) => ({ row, entry, line: match.line, server, session })));
    if (match.row.nature === 'transient') state.lostAtMs ??= findLossTime(match, entry, state);
    state.isJaasSectionMissing ||= match.row.family === JAAS_SECTION.family;
  }
  const pauses = findLoggedPauses(allEntries, incidents, state.timeoutMs);
  return { incidents: [...incidents, ...pauses].sort((a, b) => a.entry.lineIndex - b.entry.lineIndex), connects };
}

const showsConnection = ({ message }: LogEntry): boolean =>
  CONNECTED.test(message) || OTHER_CLIENT_CONNECTED.test(message);

const readTimeoutMs = ({ message }: LogEntry): number | undefined => Number(TIMEOUT.exec(message)?.[1]) || undefined;

function advance(state: ClientState, entry: LogEntry): void {
  const { name, ip, port } = SERVER.exec(entry.message)?.groups ?? {};
  if (port !== undefined) state.server = `${name === '' ? ip : name}:${port}`;
  state.session = SESSION.exec(entry.text)?.[1] ?? state.session;
  state.timeoutMs = readTimeoutMs(entry) ?? state.timeoutMs;
  if (showsConnection(entry)) {
    state.phase = 'connected';
    state.lostAtMs = undefined;
    state.isNewClient = false;
  } else if (NEW_CLIENT.test(entry.message)) {
    state.isNewClient = true;
  } else if (CONNECTING.test(entry.message)) {
    const hasHadSession = state.phase === 'connected' || state.phase === 'resuming' || state.session !== undefined;
    state.phase = hasHadSession ? 'resuming' : 'connecting';
  }
}

const isConnecting = ({ phase }: ClientState): boolean => phase === 'connecting' || phase === 'resuming';

/** Returns when the client noticed the loss of its connection, or -Infinity if the log starts after that. */
const findLossTime = ({ row }: RowMatch, { timeMs }: LogEntry, state: ClientState): number =>
  LOSSES.includes(row.family) && !isConnecting(state) ? timeMs : -Infinity;

/** Returns the rows that apply to a match in this state. */
function interpret({ row, value }: RowMatch, { timeMs }: LogEntry, state: ClientState): readonly TableRow[] {
  const sinceLossMs = timeMs - (state.lostAtMs ?? NaN);
  if (row.family === 'no-response') return [interpretTimeout(row, value, sinceLossMs, state)];
  if (row.family === 'expired') return interpretExpiry(sinceLossMs, state);
  if (row.family === 'disconnected' && state.phase === 'connecting') return [HANDSHAKE_CLOSED];
  if (row.family === 'disconnected' && state.phase === 'resuming') return [RECONNECT_CLOSED];
  if (row.family === 'auth-failed' && state.isJaasSectionMissing) return [JAAS_SECTION];
  return [row];
}

function interpretTimeout(row: TableRow, idleMs: number, sinceLossMs: number, state: ClientState): TableRow {
  const exceedsSession = idleMs > (state.timeoutMs ?? Infinity);
  const isLaterFailure = isConnecting(state) || sinceLossMs > SAME_FAILURE_MS;
  // A running client gives up on its server after two thirds of the timeout.
  if (exceedsSession && !isLaterFailure) return CLIENT_PAUSED;
  // Since 3.9.3, a client that cannot reconnect ends its session itself.
  if (exceedsSession && state.phase !== 'connecting') return EXPIRED;
  return isConnecting(state) ? CONNECT_TIMEOUT : row;
}

function interpretExpiry(sinceLossMs: number, { phase, timeoutMs = DEFAULT_TIMEOUT_MS }: ClientState): TableRow[] {
  // Curator also reports an expiry if it has never had a session.
  if (phase === 'connecting') return [];
  // A running client notices the loss of its connection at least a third of the timeout before its session expires.
  return phase === 'resuming' && sinceLossMs < timeoutMs / 4 ? [CLIENT_PAUSED, EXPIRED] : [EXPIRED];
}

/** Returns the pauses that the application has logged itself, if they were long enough to cause a failure. */
function findLoggedPauses(
  entries: readonly LogEntry[],
  incidents: readonly Incident[],
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Incident[] {
  const failures = incidents.filter(({ row }) => row.scope === 'connection');
  return entries.flatMap((entry) => {
    if (!(Number(PAUSE.exec(entry.message)?.[1]) > (timeoutMs * 2) / 3)) return [];
    const failure = failures.find((other) => !(Math.abs(other.entry.timeMs - entry.timeMs) > PAUSE_REPORT_MS));
    return failure ? [{ ...failure, row: { ...failure.row, ...CLIENT_PAUSED }, entry, line: entry.message }] : [];
  });
}
