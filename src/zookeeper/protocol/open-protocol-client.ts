/** Single attempts to connect with ZooKeeper's own protocol. */
import type { Socket } from 'node:net';
import { currentTimestamp } from '../../runtime/timestamp.js';
import { setLoopAwareTimeout } from '../../runtime/async/loop-aware-timeout.js';
import type { EndReason, ResolvedAddress, OpenClient, OpenClientOptions } from '../client.js';
import { closePacket, connectPacket, readConnectResponse } from './jute.js';
import { PacketSplitter } from './packet-reader.js';
import { ProtocolClient, type EstablishedConnection } from './protocol-client.js';
import { createSupportCheck, type SupportCheck } from '../server-release.js';
import { openSocket } from '../server-socket.js';

const SESSION_TIMEOUT_MS = 10_000;
/** How long to wait for one server before asking the next. Nearly always the first one answers within this time. */
const HEAD_START_MS = 300;
/** How long to wait for the grant of an unwanted session in order to end it. */
const LATE_GRANT_TIMEOUT_MS = 2000;

type Outcome = ProtocolClient | EndReason | undefined;

/**
 * For a new session, asks another server if one is slow, and takes the first session that is granted. To resume a
 * session, asks the servers one after the other, because the session belongs to the last server that was asked.
 */
export const openProtocolClient: OpenClient = async (addresses, options, abortSignal) => {
  if (abortSignal.aborted || addresses.length === 0) return undefined;
  const { resumeToken } = options;
  return await (resumeToken
    ? resume(lastServerFirst(addresses, resumeToken.server), options, abortSignal)
    : begin(rotateRandomly(addresses), options, abortSignal));
};

async function begin(
  addresses: readonly ResolvedAddress[],
  options: OpenClientOptions,
  abortSignal: AbortSignal,
): Promise<Outcome> {
  const attempts = new AbortController();
  const end = (): void => attempts.abort();
  abortSignal.addEventListener('abort', end, { once: true });
  try {
    return await new Promise<Outcome>((resolve) => {
      const waiting = [...addresses];
      let inFlight = 0;
      const next = (): void => {
        clearTimeout(timer);
        const address = attempts.signal.aborted ? undefined : waiting.shift();
        if (!address) {
          if (inFlight === 0) resolve(undefined);
          return;
        }
        inFlight += 1;
        if (!options.isProbe) timer = setTimeout(next, HEAD_START_MS);
        void connectTo(address, options, attempts.signal).then((outcome) => {
          inFlight -= 1;
          if (outcome !== undefined) {
            resolve(outcome);
            end();
          } else next();
        });
      };
      let timer: NodeJS.Timeout | undefined;
      attempts.signal.addEventListener('abort', () => clearTimeout(timer));
      next();
    });
  } finally {
    abortSignal.removeEventListener('abort', end);
  }
}

async function resume(
  addresses: readonly ResolvedAddress[],
  options: OpenClientOptions,
  abortSignal: AbortSignal,
): Promise<Outcome> {
  const timeoutMs = (options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS) / 3;
  for (const address of addresses) {
    const outcome = await connectTo(address, options, abortSignal, timeoutMs);
    if (outcome !== undefined) return outcome;
  }
  return undefined;
}

/** A probe asks for the server's release first, because that takes a connection of its own. */
function connectTo(
  address: ResolvedAddress,
  options: OpenClientOptions,
  abortSignal: AbortSignal,
  timeoutMs?: number,
): Promise<Outcome> {
  const supportCheckFor = (signal: AbortSignal): SupportCheck => createSupportCheck(address, options.tls, signal);
  if (!options.isProbe) return requestSession(address, { ...options, supportCheckFor }, abortSignal, timeoutMs);
  const knows = supportCheckFor(abortSignal);
  return knows('readGroup').then(() =>
    abortSignal.aborted
      ? undefined
      : requestSession(address, { ...options, supportCheckFor: () => knows }, abortSignal, timeoutMs),
  );
}

/** Requests a session from one server. If it is granted too late, it is ended at once. */
function requestSession(
  address: ResolvedAddress,
  options: OpenClientOptions & Pick<EstablishedConnection, 'supportCheckFor'>,
  abortSignal: AbortSignal,
  timeoutMs?: number,
): Promise<Outcome> {
  const { resumeToken, sessionTimeoutMs = SESSION_TIMEOUT_MS, chroot, mayBeReadOnly, tls, supportCheckFor } = options;
  return new Promise((resolve) => {
    const requestedAt = currentTimestamp();
    const splitter = new PacketSplitter();
    let client: ProtocolClient | undefined;
    let isRequestSent = false;
    let isAbandoned = false;
    const settle = (outcome: Outcome): void => {
      stop();
      abortSignal.removeEventListener('abort', giveUp);
      resolve(outcome);
    };
    const giveUp = (): void => {
      if (client) return;
      // The server may be granting a new session right now, which would exist until its timeout.
      isAbandoned = isRequestSent && !resumeToken;
      if (isAbandoned) socket.setTimeout(LATE_GRANT_TIMEOUT_MS, () => socket.destroy()).unref();
      else socket.destroy();
      settle(undefined);
    };
    const begin = (packet: Buffer): void => {
      const grant = readConnectResponse(packet);
      if (isAbandoned) {
        socket.end(closePacket(1));
        return;
      }
      if (grant.timeoutMs <= 0) {
        socket.destroy();
        settle('session-expired');
        return;
      }
      const server = `${address.host}:${address.port}`;
      client = new ProtocolClient(
        {
          socket,
          grant,
          requestedAt,
          server,
          zxid: resumeToken?.zxid ?? 0n,
          supportCheckFor,
          awaitsEnd: options.isProbe === true,
        },
        chroot,
      );
      settle(client);
    };
    const lose = (): void => {
      if (client) client.lose();
      else {
        isRequestSent = false;
        giveUp();
      }
    };
    const onReady = (ready: Socket): void => {
      isRequestSent = true;
      const key = resumeToken && { id: BigInt(`0x${resumeToken.id}`), password: resumeToken.password };
      ready.write(connectPacket(Math.ceil(sessionTimeoutMs), resumeToken?.zxid ?? 0n, key, mayBeReadOnly));
    };
    const onData = (chunk: Buffer): void => {
      try {
        for (const packet of splitter.split(chunk)) {
          if (client) client.receive(packet);
          else begin(packet);
        }
      } catch (error) {
        // The server does not speak the protocol.
        if (!(error instanceof RangeError)) throw error;
        lose();
      }
    };
    const socket = openSocket(address, tls, onReady, onData);
    socket.on('error', lose);
    socket.on('close', lose);
    const stop = timeoutMs === undefined ? () => undefined : setLoopAwareTimeout(timeoutMs, giveUp);
    abortSignal.addEventListener('abort', giveUp, { once: true });
  });
}

/** Rotates the addresses, so that not all clients use the first one. */
function rotateRandomly(addresses: readonly ResolvedAddress[]): ResolvedAddress[] {
  const from = Math.floor(Math.random() * addresses.length);
  return [...addresses.slice(from), ...addresses.slice(0, from)];
}

/** Puts the session's last server first: if sessions are local, only that server knows it. */
const lastServerFirst = (addresses: readonly ResolvedAddress[], lastServer: string | undefined): ResolvedAddress[] => {
  const isLastServer = ({ host, port }: ResolvedAddress): boolean => `${host}:${port}` === lastServer;
  return [...addresses.filter(isLastServer), ...addresses.filter((address) => !isLastServer(address))];
};
