/**
 * Which requests a server knows. At an unknown one ZooKeeper closes the connection, and ClickHouse Keeper ends the
 * session. So a server is asked for its release before the first request that 3.4 does not have.
 */
import { sendFourLetterWord, KEEPER_VERSION, parseServerStatus } from './four-letter-words.js';
import type { TlsOptions } from './port.js';
import type { SocketAddress } from './server-socket.js';

/** The minor release of ZooKeeper 3 that introduced each request. */
const SINCE = { createWithStat: 5, createContainer: 5, readGroup: 6, watchTree: 6, countBelow: 6 } as const;
/** Keeper has some of the later requests, depending on its version and settings. */
const KEEPER = 4;
const TIMEOUT_MS = 1000;

export type NewerRequest = keyof typeof SINCE;

/** Resolves with undefined if the server does not tell. Never rejects. */
export type SupportCheck = (request: NewerRequest) => Promise<boolean | undefined>;

/** Asks at the first call, and only once. */
export function createSupportCheck(
  address: SocketAddress,
  tls: TlsOptions | undefined,
  signal: AbortSignal,
): SupportCheck {
  let asking: Promise<number | undefined> | undefined;
  return async (request) => {
    const options = { timeoutMs: TIMEOUT_MS, signal };
    const minor = await (asking ??= sendFourLetterWord({ ...address, tls }, 'srvr', options).then(
      minorIn,
      () => undefined,
    ));
    return minor === undefined ? undefined : minor >= SINCE[request];
  };
}

function minorIn(answer: string): number | undefined {
  if (KEEPER_VERSION.test(answer)) return KEEPER;
  const [major = 0, minor] = parseServerStatus(answer).version?.split('.').map(Number) ?? [];
  return major > 3 ? Infinity : minor;
}
