/** Finds out over a separate socket why a server grants no session. */
import { setLoopAwareTimeout } from '../../runtime/async/loop-aware-timeout.js';
import { KEEPER_VERSION, NOT_SERVING } from '../four-letter-words.js';
import type { TlsOptions } from '../port.js';
import { describeTlsFailure, loadTls, NO_TLS, openSocket, TLS_ONLY, type SocketAddress } from '../server-socket.js';

export type ServerProblem =
  | 'unresolved'
  | 'refused'
  | 'foreign' // speaks another protocol than ZooKeeper's
  | 'tls-only' // requires TLS, but the client did not use it
  | 'no-tls' // does not support TLS, but the client used it
  | 'tls-failed' // client or server rejects the other's certificate
  | 'no-quorum'
  | 'silent'
  | 'hangs-up' // accepts connections and closes them at once: a port proxy without a server behind it, or a server at its limit
  | 'no-session'; // a ZooKeeper server that answers, but has granted no session

export interface ServerDiagnosis {
  readonly problem: ServerProblem;
  /** Completes "127.0.0.1:2181 ...". */
  readonly words: string;
  /** Whether the server grants sessions; `maybe` if it accepts connections but does not answer the four-letter word. */
  readonly serves: 'yes' | 'maybe' | 'no';
  /** The server has no quorum, but accepts read-only clients. */
  readonly isReadOnly?: true;
}

export interface ProbeOptions {
  readonly timeoutMs: number;
  readonly tls?: TlsOptions | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Probes a server for at most `timeoutMs`. Never rejects. After an abort the result is `silent`. */
export async function probeServer(server: SocketAddress, options: ProbeOptions): Promise<ServerDiagnosis> {
  const half = { ...options, timeoutMs: options.timeoutMs / 2 };
  const first = await talk(server, half);
  if (first.kind !== 'nothing') return first.verdict;
  if (options.tls) {
    const plain = await talk(server, { ...half, tls: undefined });
    return plain.verdict.serves === 'yes' ? { problem: 'no-tls', words: NO_TLS, serves: 'no' } : first.verdict;
  }
  const speaksTls = await shakesHands(server, half);
  return speaksTls ? { problem: 'tls-only', words: TLS_ONLY, serves: 'no' } : first.verdict;
}

type Talk = { readonly kind: 'verdict' | 'nothing'; readonly verdict: ServerDiagnosis };

const said = (problem: ServerProblem, words: string): Talk => ({
  kind: 'verdict',
  verdict: { problem, words, serves: 'no' },
});
const HANGS_UP: Talk = {
  kind: 'nothing',
  verdict: {
    problem: 'hangs-up',
    words: 'closes connections at once: it has no server behind it, or too many connections',
    serves: 'no',
  },
};
const SAYS_NOTHING: Talk = {
  kind: 'nothing',
  verdict: { problem: 'silent', words: 'accepts connections but does not answer', serves: 'maybe' },
};
const SERVES: Talk = {
  kind: 'verdict',
  verdict: { problem: 'no-session', words: 'answers, but does not open a session in time', serves: 'yes' },
};

/** Sends the only four-letter word that every server allows by default. */
function talk(server: SocketAddress, { timeoutMs, tls, signal }: ProbeOptions): Promise<Talk> {
  return new Promise((resolve) => {
    const socket = openSocket(server, tls, () => {
      isConnected = true;
      socket.write('srvr');
    });
    const chunks: Buffer[] = [];
    let isConnected = false;
    const end = (talked: Talk): void => {
      stop();
      clearTimeout(nudge);
      signal?.removeEventListener('abort', onTime);
      socket.destroy();
      resolve(talked);
    };
    const judge = (): Talk => judgeAnswer(Buffer.concat(chunks));
    const onTime = (): void => {
      if (chunks.length > 0) end(judge());
      else end(isConnected ? SAYS_NOTHING : said('silent', 'does not answer'));
    };
    const stop = setLoopAwareTimeout(timeoutMs, onTime);
    // Servers of line-based protocols, such as HTTP, identify themselves after the end of a line.
    const nudge = setTimeout(() => isConnected && socket.write('\r\n\r\n'), timeoutMs / 2);
    signal?.addEventListener('abort', onTime, { once: true });
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const tlsFailure = tls && describeTlsFailure(error, tls);
      if (tlsFailure !== undefined) end(said('tls-failed', tlsFailure));
      else if (isConnected) return;
      else if (tls && error.code === 'ECONNRESET') end(HANGS_UP);
      else if (error.code === 'ECONNREFUSED') end(said('refused', 'refuses connections'));
      else if (error.code === 'ENOTFOUND' || error.code === 'EAI_AGAIN') end(said('unresolved', 'does not resolve'));
      else end(said('silent', `cannot be reached (${error.code ?? error.message})`));
    });
    socket.on('close', () => end(judge()));
  });
}

function judgeAnswer(answer: Buffer): Talk {
  // A TLS server answers other protocols with an alert record.
  if (answer.length === 0 || (answer[0] === 0x15 && answer[1] === 0x03)) return HANGS_UP;
  const text = answer.toString('latin1');
  const noQuorum = said('no-quorum', 'is up but has no quorum');
  if (/^Mode: read-only/m.test(text)) return { ...noQuorum, verdict: { ...noQuorum.verdict, isReadOnly: true } };
  if (NOT_SERVING.test(text)) return noQuorum;
  if (KEEPER_VERSION.test(text)) return SERVES;
  if (/^Zookeeper version: |is not executed because it is not in the whitelist/.test(text)) return SERVES;
  return said('foreign', 'does not speak the ZooKeeper protocol');
}

/** Whether this is a TLS server: it completes a handshake, or answers one with an alert. */
function shakesHands(server: SocketAddress, { timeoutMs, signal }: ProbeOptions): Promise<boolean> {
  return new Promise((resolve) => {
    // This connection only makes a handshake and sends no data, so the certificate does not matter.
    const socket = loadTls().connect({ host: server.host, port: server.port, rejectUnauthorized: false });
    const end = (speaksTls: boolean): void => {
      stop();
      signal?.removeEventListener('abort', onTime);
      socket.destroy();
      resolve(speaksTls);
    };
    const onTime = (): void => end(false);
    const stop = setLoopAwareTimeout(timeoutMs, onTime);
    signal?.addEventListener('abort', onTime, { once: true });
    socket.on('secureConnect', () => end(true));
    socket.on('error', (error: NodeJS.ErrnoException) => end(/ALERT/.test(error.code ?? '')));
    socket.on('close', () => end(false));
  });
}
