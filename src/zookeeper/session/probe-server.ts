/** Finds out over a separate socket why a server does not grant a session. */
import type { ZkdError } from '../../errors.js';
import { setLoopAwareTimeout } from '../../runtime/async/loop-aware-timeout.js';
import { KEEPER_VERSION, NOT_SERVING } from '../four-letter-words.js';
import type { TlsOptions } from '../port.js';
import {
  connectTls,
  describeTlsFailure,
  TLS_ONLY,
  endAtResponse,
  isTunnelFailure,
  NO_TLS,
  openSocket,
  setupMsOf,
  type SocketAddress,
} from '../server-socket.js';

export type ServerProblem =
  | 'tunnel-failed' // nothing is known about the server
  | 'unresolved'
  | 'refused'
  | 'foreign' // speaks a protocol other than ZooKeeper's
  | 'tls-only' // requires TLS, but the client did not use it
  | 'no-tls' // does not support TLS, but the client used it
  | 'tls-failed' // client or server rejects the other's certificate
  | 'no-quorum'
  | 'silent'
  | 'hangs-up' // closes connections immediately: a port proxy with no server behind it, or a server at its limit
  | 'no-session'; // responds as a ZooKeeper server, but has not granted a session

export interface ServerDiagnosis {
  readonly problem: ServerProblem;
  /** The problem as text that follows the server's address in a message, such as "refuses connections". */
  readonly description: string;
  /** Whether the server grants sessions; `maybe` if it accepts connections but does not respond to `srvr`. */
  readonly serves: 'yes' | 'maybe' | 'no';
  /** Whether the server has no quorum but accepts read-only clients. */
  readonly isReadOnly?: true;
  /** The error of the tunnel, if it is broken. */
  readonly tunnelError?: ZkdError;
}

export interface ProbeOptions {
  readonly timeoutMs: number;
  /** The prefix of the TLS flags that a diagnosis names. */
  readonly flagPrefix?: string;
  readonly tls?: TlsOptions;
  readonly signal?: AbortSignal;
}

/** Probes a server for at most `timeoutMs`. Never rejects. After an abort the result is `silent`. */
export async function probeServer(server: SocketAddress, options: ProbeOptions): Promise<ServerDiagnosis> {
  if (options.signal?.aborted) return NOT_REACHED.diagnosis;
  const halfTimeout = { ...options, timeoutMs: options.timeoutMs / 2 + setupMsOf(server) };
  const first = await sendSrvr(server, halfTimeout);
  if (first.isConclusive || options.signal?.aborted) return first.diagnosis;
  if (options.tls) {
    const plain = await sendSrvr(server, { ...halfTimeout, tls: undefined });
    return plain.diagnosis.serves === 'yes'
      ? { problem: 'no-tls', description: NO_TLS, serves: 'no' }
      : first.diagnosis;
  }
  const speaksTls = await detectTls(server, halfTimeout);
  return speaksTls ? { problem: 'tls-only', description: TLS_ONLY, serves: 'no' } : first.diagnosis;
}

/** The result of `srvr`. It is not conclusive if a mismatch in the use of TLS could also explain it. */
type ProbeResponse = { readonly isConclusive: boolean; readonly diagnosis: ServerDiagnosis };

const notServing = (problem: ServerProblem, description: string): ProbeResponse => ({
  isConclusive: true,
  diagnosis: { problem, description, serves: 'no' },
});
const NOT_REACHED = notServing('silent', 'does not respond');
const CLOSES_CONNECTION: ProbeResponse = {
  isConclusive: false,
  diagnosis: {
    problem: 'hangs-up',
    description: 'closes connections immediately: either no server is behind this port, or it has too many connections',
    serves: 'no',
  },
};
const NO_RESPONSE: ProbeResponse = {
  isConclusive: false,
  diagnosis: { problem: 'silent', description: 'accepts connections but does not respond', serves: 'maybe' },
};
/** A tunnel does not report when it has connected. */
const NO_RESPONSE_IN_TUNNEL: ProbeResponse = {
  isConclusive: false,
  diagnosis: { ...NO_RESPONSE.diagnosis, description: 'does not respond, or the tunnel is stuck' },
};
const SERVES: ProbeResponse = {
  isConclusive: true,
  diagnosis: { problem: 'no-session', description: 'responds, but did not open a session in time', serves: 'yes' },
};

/** Sends `srvr`, the only four-letter word that every server allows by default, and evaluates the response. */
function sendSrvr(server: SocketAddress, { timeoutMs, tls, flagPrefix, signal }: ProbeOptions): Promise<ProbeResponse> {
  return new Promise((resolve) => {
    const socket = openSocket(server, tls, () => {
      isConnected = true;
      socket.write('srvr');
    });
    const chunks: Buffer[] = [];
    let isConnected = false;
    const finish = (result: ProbeResponse): void => {
      cancelTimeout();
      clearTimeout(newlineTimer);
      signal?.removeEventListener('abort', onTimeout);
      socket.destroy();
      resolve(result);
    };
    const evaluate = (): ProbeResponse => evaluateResponse(Buffer.concat(chunks));
    const onTimeout = (): void => {
      if (chunks.length > 0) finish(evaluate());
      else if (server.tunnel) finish(NO_RESPONSE_IN_TUNNEL);
      else finish(isConnected ? NO_RESPONSE : NOT_REACHED);
    };
    const cancelTimeout = setLoopAwareTimeout(timeoutMs, onTimeout);
    // Send line breaks, because servers of line-based protocols such as HTTP respond only after the end of a line.
    const newlineTimer = setTimeout(() => isConnected && socket.writable && socket.write('\r\n\r\n'), timeoutMs / 2);
    endAtResponse(socket, server);
    signal?.addEventListener('abort', onTimeout, { once: true });
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const tlsFailure = tls && describeTlsFailure(error, tls, flagPrefix);
      if (tlsFailure !== undefined) finish(notServing('tls-failed', tlsFailure));
      else if (server.tunnel && error.code !== 'ECONNRESET') finish(evaluateTunnelError(error));
      else if (!isConnected) finish(evaluateConnectError(error, tls));
    });
    socket.on('close', () => finish(evaluate()));
  });
}

function evaluateConnectError({ code, message }: NodeJS.ErrnoException, tls: TlsOptions | undefined): ProbeResponse {
  if (tls && code === 'ECONNRESET') return CLOSES_CONNECTION;
  if (code === 'ECONNREFUSED') return notServing('refused', 'refuses connections');
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return notServing('unresolved', 'does not resolve');
  return notServing('silent', `cannot be reached (${code ?? message})`);
}

function evaluateTunnelError(error: NodeJS.ErrnoException): ProbeResponse {
  if (isTunnelFailure(error)) {
    const { diagnosis } = notServing('tunnel-failed', `cannot be reached (${error.message})`);
    return { isConclusive: true, diagnosis: { ...diagnosis, tunnelError: error } };
  }
  if (error.code === undefined) return notServing('refused', `cannot be reached (${error.message})`);
  return evaluateConnectError(error, undefined);
}

function evaluateResponse(response: Buffer): ProbeResponse {
  // A TLS server responds to other protocols with an alert record.
  if (response.length === 0 || (response[0] === 0x15 && response[1] === 0x03)) return CLOSES_CONNECTION;
  const text = response.toString('latin1');
  const noQuorum = notServing('no-quorum', 'is up but has no quorum');
  if (/^Mode: read-only/m.test(text)) return { ...noQuorum, diagnosis: { ...noQuorum.diagnosis, isReadOnly: true } };
  if (NOT_SERVING.test(text)) return noQuorum;
  if (KEEPER_VERSION.test(text)) return SERVES;
  if (/^Zookeeper version: |is not executed because it is not in the whitelist/.test(text)) return SERVES;
  return notServing('foreign', 'does not speak the ZooKeeper protocol');
}

/** Whether this is a TLS server: it completes a handshake, or responds to one with an alert. */
function detectTls(server: SocketAddress, { timeoutMs, signal }: ProbeOptions): Promise<boolean> {
  return new Promise((resolve) => {
    // This connection only makes a handshake and sends no data, so the certificate does not matter.
    const socket = connectTls(server, { rejectUnauthorized: false });
    const finish = (speaksTls: boolean): void => {
      cancelTimeout();
      signal?.removeEventListener('abort', onTimeout);
      socket.destroy();
      resolve(speaksTls);
    };
    const onTimeout = (): void => finish(false);
    const cancelTimeout = setLoopAwareTimeout(timeoutMs, onTimeout);
    signal?.addEventListener('abort', onTimeout, { once: true });
    socket.on('secureConnect', () => finish(true));
    socket.on('error', (error: NodeJS.ErrnoException) => finish(/ALERT/.test(error.code ?? '')));
    socket.on('close', () => finish(false));
  });
}
