/**
 * Checks which requests a server supports. On an unknown request, ZooKeeper closes the connection and ClickHouse Keeper
 * ends the session. So the client queries the server's version before it first sends a request that is newer than
 * ZooKeeper 3.4.
 */
import { sendFourLetterWord, parseServerStatus } from './four-letter-words.js';
import type { TlsOptions } from './port.js';
import type { SocketAddress } from './server-socket.js';
import { ignoreError } from '../runtime/ignore-error.js';

/** The minor release of ZooKeeper 3 that introduced each request. */
const INTRODUCED_IN_MINOR = {
  createWithStat: 5,
  createContainer: 5,
  createTtl: 5,
  readGroup: 6,
  watchTree: 6,
  countBelow: 6,
  whoAmI: 7,
} as const;
const VERSION_QUERY_TIMEOUT_MS = 1000;

export type NewerRequest = keyof typeof INTRODUCED_IN_MINOR;

/** Resolves with whether the server supports a request, or undefined if its version is unknown. Never rejects. */
export type SupportCheck = (request: NewerRequest) => Promise<boolean | undefined>;

/** Keeper is treated as 3.4, because its support for newer requests depends on its version and settings. */
export const KEEPER_SUPPORT: SupportCheck = async () => false;

/** Creates a check that queries the server's version at its first call, and caches the result. */
export function createSupportCheck(
  address: SocketAddress,
  tls: TlsOptions | undefined,
  signal: AbortSignal,
): SupportCheck {
  let minorVersion: Promise<number | undefined> | undefined;
  return async (request) => {
    const options = { timeoutMs: VERSION_QUERY_TIMEOUT_MS, signal };
    minorVersion ??= sendFourLetterWord({ ...address, tls }, 'srvr', options).then(
      parseMinorVersion,
      ignoreError('The version of the server is treated as unknown'),
    );
    const minor = await minorVersion;
    return minor === undefined ? undefined : minor >= INTRODUCED_IN_MINOR[request];
  };
}

function parseMinorVersion(response: string): number | undefined {
  const [major = 0, minor] = parseServerStatus(response).version?.split('.').map(Number) ?? [];
  return major > 3 ? Infinity : minor;
}
