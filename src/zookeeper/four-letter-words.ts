/**
 * Sends ZooKeeper's four-letter words and parses the responses. They provide what a session cannot: a server's own
 * mode, zxid, latency and view of the membership. The formats are those of `FourLetterCommands` and `ServerCnxn` in
 * ZooKeeper 3.5-3.9.
 */
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { hasSystemCode, ZkdError } from '../errors.js';
import type { ProbeFailure } from '../reasons.js';
import type { TlsOptions, Tunnel } from './port.js';
import {
  describeTlsFailure,
  endAtResponse,
  isTunnelFailure,
  openSocket,
  ServerDownError,
  setupMsOf,
} from './server-socket.js';
import { parseServerList, type ServerList } from './server-line.js';

/** The start of ClickHouse Keeper's response to `srvr`. */
export const KEEPER_VERSION = /^ClickHouse Keeper version: /;
/** The response of a server without a quorum. Keeper omits the word "ZooKeeper". */
export const NOT_SERVING = /^This (ZooKeeper )?instance is not currently serving requests/;

export interface Address {
  readonly host: string;
  readonly port: number;
  /** The host name that the user specified, if `host` is one of its IP addresses. TLS verifies this name. */
  readonly name?: string;
  readonly tls?: TlsOptions;
  readonly tunnel?: Tunnel;
}

/** Sends a four-letter word to a server; see {@link sendFourLetterWord}. */
export type FourLetterProbe = (
  address: Address,
  word: string,
  options: {
    readonly timeoutMs: number;
    readonly signal?: AbortSignal;
    /** Called with the expiry date of the server's certificate. */
    readonly onCertificate?: (expiresAt: Date) => void;
  },
) => Promise<string>;

/**
 * Sends a four-letter word and returns the response when the server closes the connection. Rejects with
 * `zookeeper-unavailable` and one of these values of `details.reason`: `port-closed` (refused, or no route), `closed`
 * (accepted, then closed without a response, as by a port proxy with no server behind it), `silent` (no response within
 * `timeoutMs`), `not-serving` (running, but without a quorum), `not-whitelisted`, `certificate-expired` or
 * `tls-failed`. If a tunnel is broken, the reason is `tunnel-failed`.
 */
export const sendFourLetterWord: FourLetterProbe = async (address, word, options) => {
  const { text, durationMs } = await exchange(address, word, options, true);
  const mayBeCutOff = durationMs >= (address.tunnel?.cutoffMs ?? Infinity);
  return mayBeCutOff ? (await exchange(address, word, options, false)).text : text;
};

interface Response {
  readonly text: string;
  /** The time from the first byte of the response to its end. */
  readonly durationMs: number;
}

const exchange = (
  address: Address,
  word: string,
  { timeoutMs, signal, onCertificate }: Parameters<FourLetterProbe>[2],
  endsAtResponse: boolean,
): Promise<Response> =>
  new Promise((resolve, reject) => {
    const server = `${address.host}:${address.port}`;
    const fail = (reason: ProbeFailure, message: string, cause?: unknown, tlsProblem?: string): void => {
      socket.destroy();
      const downCause = cause instanceof ServerDownError ? { downCause: cause.message } : {};
      const details = { reason, address: server, ...(tlsProblem && { tlsProblem }), ...downCause };
      reject(new ZkdError('zookeeper-unavailable', message, { cause, details }));
    };
    const { tls } = address;
    const socket = openSocket(address, tls, (ready) => {
      if (tls) onCertificate?.(new Date((ready as TLSSocket).getPeerCertificate().valid_to));
      ready.write(word);
    });
    if (signal) addAbortSignal(signal, socket);
    if (endsAtResponse) endAtResponse(socket, address);
    let respondedAt = 0;
    socket.once('data', () => {
      respondedAt = performance.now();
    });
    const limitMs = timeoutMs + setupMsOf(address);
    const timer = setTimeout(() => {
      const isConnecting = !address.tunnel && (socket as Socket).connecting;
      const cause = isConnecting ? Object.assign(new Error('connect ETIMEDOUT'), { code: 'ETIMEDOUT' }) : undefined;
      fail('silent', `${server} did not respond to "${word}" within ${limitMs} ms`, cause);
    }, limitMs);
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (signal?.aborted) return;
      if (isTunnelFailure(error)) return reject(error);
      const tlsFailure = tls && describeTlsFailure(error, tls);
      if (tlsFailure) {
        const reason = error.code === 'CERT_HAS_EXPIRED' ? 'certificate-expired' : 'tls-failed';
        return fail(reason, `${server} ${tlsFailure}`, error, tlsFailure);
      }
      const isReset = error.code === 'ECONNRESET' || error.code === 'EPIPE';
      // Some proxies reset the connection after the complete response.
      if (isReset && chunks.length > 0) return;
      fail(isReset ? 'closed' : 'port-closed', `${server} cannot be reached: ${error.message}`, error);
    });
    socket.on('close', () => {
      clearTimeout(timer);
      if (signal?.aborted) return reject(signal.reason as Error);
      const text = Buffer.concat(chunks).toString('utf8');
      if (text === '') return fail('closed', `${server} closed the connection without a response`);
      if (NOT_SERVING.test(text)) {
        return fail('not-serving', `${server} is up but does not serve requests: it has no quorum`);
      }
      if (/is not executed because it is not in the whitelist/.test(text)) {
        return fail('not-whitelisted', `${server} does not allow the four-letter word "${word}"`);
      }
      resolve({ text, durationMs: performance.now() - respondedAt });
    });
  });

/** Returns the TLS problem that made a four-letter word fail, such as "has an expired certificate", or undefined. */
export function tlsProblemOf(error: unknown): string | undefined {
  const problem = error instanceof ZkdError ? error.details['tlsProblem'] : undefined;
  return typeof problem === 'string' ? problem : undefined;
}

/** Returns why the server of a failed four-letter word is down, if its tunnel knows that. */
export function downCauseOf(error: unknown): string | undefined {
  const cause = error instanceof ZkdError ? error.details['downCause'] : undefined;
  return typeof cause === 'string' ? cause : undefined;
}

const NO_HOST_CODES = ['ETIMEDOUT', 'EHOSTUNREACH', 'EHOSTDOWN', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN'];

/** Returns whether a four-letter word has failed because no host has accepted or refused its connection. */
export const hasMissedHost = (error: unknown): boolean =>
  error instanceof ZkdError && hasSystemCode(error.cause, ...NO_HOST_CODES);

export type ServerMode = 'leader' | 'follower' | 'observer' | 'standalone';

/** The response to `srvr`. Zxids are bigints, because they do not fit into a number. */
export interface ServerStatus {
  /** Leading digits of the version, e.g. `3.9.3`; null if the server does not report it. */
  readonly version: string | null;
  /** The server's role, or null if it is not part of a quorum. */
  readonly mode: ServerMode | null;
  /** Whether the server has lost its quorum and serves only read-only clients (`readonlymode.enabled`). */
  readonly isReadOnly?: true;
  readonly zxid: bigint | null;
  readonly nodeCount: number | null;
  readonly connections: number | null;
  readonly outstanding: number | null;
  /** The number of packets received since the server started to serve requests. */
  readonly received?: number;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
}

export const SERVING_MODES: readonly string[] = ['leader', 'follower', 'observer', 'standalone'];

function numberAfter(text: string, key: string): number | null {
  const match = new RegExp(`^${key}: (-?\\d+(?:\\.\\d+)?)`, 'm').exec(text);
  return match ? Number(match[1]) : null;
}

/** Parses the response to `srvr`. Unknown lines are ignored, and missing values are null. */
export function parseServerStatus(text: string): ServerStatus {
  const latency = /^Latency min\/avg\/max: (-?[\d.]+)\/(-?[\d.]+)\/(-?[\d.]+)/m.exec(text);
  const mode = /^Mode: (\S+)/m.exec(text)?.[1] ?? '';
  const zxid = /^Zxid: (0x[0-9a-f]+)/im.exec(text)?.[1];
  return {
    version: /^Zookeeper version: (\d+(?:\.\d+)*)/m.exec(text)?.[1] ?? null,
    mode: SERVING_MODES.includes(mode) ? (mode as ServerMode) : null,
    ...(mode === 'read-only' && { isReadOnly: true }),
    zxid: zxid === undefined ? null : BigInt(zxid),
    nodeCount: numberAfter(text, 'Node count'),
    connections: numberAfter(text, 'Connections'),
    received: numberAfter(text, 'Received') ?? undefined,
    outstanding: numberAfter(text, 'Outstanding'),
    latencyMs: latency ? { min: Number(latency[1]), avg: Number(latency[2]), max: Number(latency[3]) } : null,
  };
}

/** Parses `mntr`: `zk_key<TAB>value` lines. */
export function parseMonitor(text: string): ReadonlyMap<string, string> {
  const entries = text.split('\n').flatMap((line) => {
    const tab = line.indexOf('\t');
    return tab === -1 ? [] : [[line.slice(0, tab).trim(), line.slice(tab + 1).trim()] as const];
  });
  return new Map(entries);
}

/** Parses lines of `key=value`, as `conf` and `envi` print them. */
export const parsePairs = (text: string): ReadonlyMap<string, string> =>
  new Map(Array.from(text.matchAll(/^([^=\n]+)=(.*)$/gm), ([, key = '', value = '']) => [key, value]));

/** The values from which servers compute the expiry of a session. */
export interface ServerTicks {
  /** The value of `tickTime`, or null if no server reports it. */
  readonly tickMs: number | null;
  /** Whether a session may be connected to an observer. */
  readonly hasObservers: boolean;
}

/** The response to `conf`: the server's own id and its current membership. */
export interface ServerConfiguration extends ServerTicks {
  readonly serverId: number | null;
  /** Whether the server has a port that accepts clients without TLS. */
  readonly hasPlainPort: boolean;
  readonly servers: ServerList;
  /** The version of that list, in hex; null for a standalone server. */
  readonly version: string | null;
  /** The total sizes of the files in the server's folders, in bytes, if it reports them. */
  readonly folderSizes?: { readonly snapshots: number; readonly logs: number };
}

/** Parses the response to `conf`. Neither a standalone server nor ClickHouse Keeper lists any servers. */
export function parseServerConfiguration(text: string): ServerConfiguration {
  const serverId = /^(?:serverId|server_id)=(\d+)/m.exec(text)?.[1];
  const servers = parseServerList(text);
  const tick = /^tickTime=(\d+)/m.exec(text)?.[1];
  const snapshots = /^dataDirSize=(\d+)/m.exec(text)?.[1];
  const logs = /^dataLogSize=(\d+)/m.exec(text)?.[1];
  // An observer is either this server itself (`peerType=1`) or one of the servers that it lists.
  const hasObservers = /^peerType=1$/m.test(text) || [...servers.values()].some(({ role }) => role === 'observer');
  return {
    serverId: serverId === undefined ? null : Number(serverId),
    hasPlainPort: /^clientPort=[1-9]/m.test(text),
    servers,
    version: /^version=([\da-f]+)$/im.exec(text)?.[1] ?? null,
    tickMs: tick === undefined ? null : Number(tick),
    hasObservers,
    ...(snapshots && logs && { folderSizes: { snapshots: Number(snapshots), logs: Number(logs) } }),
  };
}

/** Returns the epoch of a zxid, which is its upper 32 bits. */
export const epochOf = (zxid: bigint): number => Number(zxid >> 32n);

/** Returns the position of a zxid within its epoch, which is its lower 32 bits. */
export const counterOf = (zxid: bigint): bigint => BigInt.asUintN(32, zxid);

/** Returns whether a zxid belongs to a transaction. The first zxid of an epoch, with the counter 0, does not. */
export const isTransaction = (zxid: bigint): boolean => counterOf(zxid) !== 0n;

/** Formats a zxid or session id as `0x` followed by lower-case hex digits, without a sign. */
export const formatHex = (value: bigint): string => `0x${BigInt.asUintN(64, value).toString(16)}`;
