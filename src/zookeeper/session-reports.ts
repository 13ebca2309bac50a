/**
 * Parses the responses to the four-letter words that report on sessions: `cons`, `dump` and `wchc`. The formats are
 * those of `ServerCnxn`, `SessionTrackerImpl`, `LearnerSessionTracker`, `DataTree` and `WatchesReport` in ZooKeeper
 * 3.5-3.9, and ClickHouse Keeper's variants. Session ids stay strings, because they do not fit into a number. Pure.
 */

/** One connection of a session. `cons` lists only the connections of the server that was queried. */
export interface ClientConnection {
  /** The session id, as lower-case hex with `0x`. */
  readonly session: string;
  /** The client's address as `ip:port`, with an IPv6 address in brackets. */
  readonly address: string;
  readonly timeoutMs: number | null;
  /** When the connection was established, in milliseconds since 1970 by the server's clock. */
  readonly establishedAtMs: number | null;
  /** The last operation, by its name in the server: `PING`, `GETD`, ... */
  readonly lastOperation: string | null;
  /** The number of requests that the client has sent on this connection, including pings. */
  readonly received?: number;
  /** The number of requests that are waiting for a reply. Keeper does not report it. */
  readonly queued?: number;
  readonly lastLatencyMs?: number;
}

/**
 * Matches a line of `cons`. Java may print a host name before the address. Keeper omits the `[1]` after the address.
 */
const CONNECTION_LINE = /^\s*(?:[^\s/]*\/)?([^\s(]+?)(?:\[[\da-f]+\])?\((.*)\)\s*$/;
/** The id that Keeper lists for a connection without a session: -1. */
const KEEPER_NO_SESSION = '0xffffffffffffffff';

/** Parses the response to `cons`. Omits connections without a session, such as the one that sent `cons` itself. */
export function parseConnections(text: string): ClientConnection[] {
  return text.split('\n').flatMap((line) => {
    const [, address = '', list = ''] = CONNECTION_LINE.exec(line) ?? [];
    const fields = new Map(
      list.split(',').map((field) => [field.split('=', 1)[0], field.slice(field.indexOf('=') + 1)] as const),
    );
    const session = parseSessionId(fields.get('sid') ?? '');
    if (address === '' || session === undefined || session === KEEPER_NO_SESSION) return [];
    const operation = fields.get('lop');
    return {
      session,
      address: normalizeAddress(address),
      timeoutMs: parseInteger(fields.get('to')),
      establishedAtMs: parseInteger(fields.get('est')),
      lastOperation: operation === undefined || operation === 'NA' ? null : operation,
      received: parseInteger(fields.get('recved')) ?? undefined,
      queued: parseInteger(fields.get('queued')) ?? undefined,
      lastLatencyMs: parseInteger(fields.get('llat')) ?? undefined,
    };
  });
}

/** What one server knows about all sessions of the ensemble. */
export interface SessionDump {
  /** The timeout of every session. It is null unless this server is a follower, because only followers report it. */
  readonly timeouts: ReadonlyMap<string, number | null>;
  /** When the leader expires the session unless it receives a heartbeat; milliseconds since 1970. */
  readonly expiries: ReadonlyMap<string, number>;
  /** Ephemeral nodes by session. */
  readonly ephemerals: ReadonlyMap<string, readonly string[]>;
}

/** Parses the response to `dump`. `now` is when it arrived, in milliseconds since 1970. */
export function parseDump(text: string, now = Date.now()): SessionDump {
  const timeouts = new Map<string, number | null>();
  const expiries = new Map<string, number>();
  const ephemerals = new Map<string, string[]>();
  let section: 'sessions' | 'ephemerals' | 'connections' = 'sessions';
  let expiry: number | undefined;
  let paths: string[] | undefined;
  for (const line of text.split('\n')) {
    if (/^(ephemeral nodes dump:|Sessions with Ephemerals \()/.test(line)) section = 'ephemerals';
    else if (line.startsWith('Connections dump:')) section = 'connections';
    const session = /^\s*(0x[0-9a-f]+)(?:\t(\d+)ms)?:?$/i.exec(line);
    const id = parseSessionId(session?.[1] ?? '') ?? '0x0';
    if (section === 'sessions') {
      if (session) {
        timeouts.set(id, parseInteger(session[2]) ?? timeouts.get(id) ?? null);
        if (expiry !== undefined && session[2] === undefined) expiries.set(id, expiry);
      } else if (line.startsWith('Global Sessions')) {
        expiry = undefined;
      } else {
        expiry = parseExpiry(line, now) ?? expiry;
      }
    } else if (section === 'ephemerals') {
      if (session) {
        paths = [];
        ephemerals.set(id, paths);
      } else if (line.startsWith('\t')) {
        paths?.push(line.slice(1));
      }
    }
  }
  return { timeouts, expiries, ephemerals };
}

/** Parses the response to `wchc`, and returns the watched paths by session. */
export function parseWatches(text: string): ReadonlyMap<string, readonly string[]> {
  const watches = new Map<string, string[]>();
  let paths: string[] | undefined;
  for (const line of text.split('\n')) {
    const session = parseSessionId(line.trimEnd());
    if (session !== undefined) {
      paths = [];
      watches.set(session, paths);
    } else if (line.startsWith('\t')) paths?.push(line.slice(1));
  }
  return watches;
}

/** Removes the zeros with which Keeper pads ids. Returns undefined for other text, and for 0, which is no session. */
function parseSessionId(text: string): string | undefined {
  const digits = /^0x0*([1-9a-f][0-9a-f]*)$/i.exec(text)?.[1];
  return digits && `0x${digits.toLowerCase()}`;
}

const parseInteger = (text: string | undefined): number | null =>
  text !== undefined && /^\d+$/.test(text) ? Number(text) : null;

const QUARTER_HOUR_MS = 15 * 60_000;
/** How far the server's clock may lag behind the local clock. */
const MAX_CLOCK_SKEW_MS = 60_000;

/**
 * Parses the expiry time in a line of `dump`. Java prints a time zone abbreviation, which is ambiguous: CST is used in
 * both China and Chicago. So the zone's offset is guessed instead: it is the multiple of 15 minutes that puts the
 * expiry in the near future.
 */
function parseExpiry(line: string, now: number): number | undefined {
  const [, date = '', zone = '', year = ''] = /^\d+ expire at (.*?) (\S+) (\d{4}):$/.exec(line) ?? [];
  const time = Date.parse(`${date} ${year} UTC`);
  if (Number.isNaN(time)) return undefined;
  if (zone === 'UTC' || zone === 'GMT') return time;
  return time - Math.floor((time - (now - MAX_CLOCK_SKEW_MS)) / QUARTER_HOUR_MS) * QUARTER_HOUR_MS;
}

/** Adds brackets to an IPv6 address. Java prints it unabbreviated and without them. */
function normalizeAddress(text: string): string {
  const colon = text.lastIndexOf(':');
  const host = text.slice(0, colon);
  const port = text.slice(colon + 1);
  return host.includes(':') && !host.startsWith('[') ? `[${host}]:${port}` : text;
}
