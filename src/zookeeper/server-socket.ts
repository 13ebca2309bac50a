/** Opens sockets to ZooKeeper servers, with or without TLS. */
import { createRequire } from 'node:module';
import { createConnection, isIP, type Socket } from 'node:net';
import type Tls from 'node:tls';
import type { TlsOptions } from './port.js';

/** Loads `node:tls` on demand, because that takes several milliseconds. */
export const loadTls = (): typeof Tls => createRequire(import.meta.url)('node:tls') as typeof Tls;

export interface SocketAddress {
  readonly host: string;
  readonly port: number;
  /** The server's name as the user specified it, which its certificate must contain. Default: `host`. */
  readonly name?: string;
}

/** The two descriptions of a TLS mismatch. Each completes "the server ...". */
export const NO_TLS = 'does not use TLS on this port';
export const TLS_ONLY = 'requires TLS: use --tls-ca';

const contexts = new WeakMap<TlsOptions, Tls.SecureContext>();

/**
 * Returns the cached secure context for these options. Throws if the files are not usable. As in Java, an intermediate
 * CA is trusted without its root.
 */
export function secureContextOf(tls: TlsOptions): Tls.SecureContext {
  const { ca, cert, key } = tls;
  const context = contexts.get(tls) ?? loadTls().createSecureContext({ ca, cert, key, allowPartialTrustChain: true });
  contexts.set(tls, context);
  return context;
}

/** The maximum number of bytes that are received at once. */
const READ_BUFFER_BYTES = 64 * 1024;

/**
 * Opens a socket, and calls `onReady` when data can be sent, which with TLS is after the handshake. `onData` receives
 * data in a buffer that is reused afterwards. That avoids the new buffer that Node allocates for each `data` event.
 */
export function openSocket(
  { host, port, name = host }: SocketAddress,
  tls: TlsOptions | undefined,
  onReady: (socket: Socket) => void,
  onData?: (chunk: Buffer) => void,
): Socket {
  if (!tls) {
    const buffer = Buffer.allocUnsafeSlow(onData ? READ_BUFFER_BYTES : 0);
    const callback = (length: number): boolean => {
      onData?.(buffer.subarray(0, length));
      return true;
    };
    const socket = createConnection({ host, port, noDelay: true, ...(onData && { onread: { buffer, callback } }) });
    return socket.on('connect', () => onReady(socket));
  }
  const { serverName = name } = tls;
  const { checkServerIdentity, connect } = loadTls();
  const socket = connect({
    host,
    port,
    secureContext: secureContextOf(tls),
    // An IP address is not sent as the server name, but the certificate is checked against it.
    ...(isIP(serverName) === 0 && { servername: serverName }),
    checkServerIdentity: (_, certificate) => checkServerIdentity(serverName, certificate),
  });
  socket.setNoDelay(true);
  if (onData) socket.on('data', onData);
  return socket.on('secureConnect', () => onReady(socket));
}

/** Describes the cause of a failed TLS connection, to complete "server ..."; undefined for other errors. */
export function describeTlsFailure(
  { code = '', message }: NodeJS.ErrnoException,
  { cert }: TlsOptions,
): string | undefined {
  if (code === 'CERT_HAS_EXPIRED') return 'has an expired certificate';
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `has a certificate for a different name: ${message.replace(/^.*?: /s, '')}`;
  if (/SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY|CERT_SIGNATURE_FAILURE/.test(code))
    return 'has a certificate from a CA that is not in --tls-ca';
  if (/ALERT_CERTIFICATE|CERTIFICATE_REQUIRED|ALERT_BAD_CERT|HANDSHAKE_FAILURE|UNKNOWN_CA/i.test(code))
    return cert
      ? `rejected the client certificate, which may be unknown, removed or expired (${code})`
      : `requires a client certificate: use --tls-cert and --tls-key (${code})`;
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH|UNEXPECTED_MESSAGE/.test(code)) return NO_TLS;
  return undefined;
}
