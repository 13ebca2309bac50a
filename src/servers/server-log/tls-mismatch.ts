/** Recognises a connection on which only one side uses TLS. Pure. */
import type { LogEntry } from './entries.js';

export interface TlsMismatch {
  readonly cause: string;
  readonly fix: string;
}

const PLAIN_CLIENT = /NotSslRecordException/;
const REQUEST_LENGTH = /(?:Len error|with advertised length of) (\d+)/;
/** The first two bytes of a TLS handshake, which a plain port reads as the start of a length. */
const TLS_HANDSHAKE = 0x1603;

export function readTlsMismatch({ text }: LogEntry): TlsMismatch | undefined {
  if (PLAIN_CLIENT.test(text))
    return {
      cause: 'a client connected to its TLS port without TLS',
      fix: 'Enable TLS in the client (zookeeper.client.secure=true), or use the plain port',
    };
  if (Number(REQUEST_LENGTH.exec(text)?.[1]) >>> 16 !== TLS_HANDSHAKE) return undefined;
  return { cause: 'a client used TLS on its plain port', fix: "Connect to the servers' secureClientPort" };
}
