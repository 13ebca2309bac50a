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
const UNWANTED_MS = 2000;

type Outcome = ProtocolClient | EndReason | undefined;

/**
 * For a new session, asks another server if one is slow, and takes the first session that is granted. To resume a
 * session, asks the servers one after the other, because the session belongs to the last server that was asked.
 */
export const openProtocolClient: OpenClient = async (addresses, options, over) => {
  if (over.aborted || addresses.length === 0) return undefined;
  const { pass } = options;
  return await (pass
    ? resume(ownFirst(addresses, pass.server), options, over)
    : begin(shuffled(addresses), options, over));
};

async function begin(
  addresses: readonly ResolvedAddress[],
  options: OpenClientOptions,
  over: AbortSignal,
): Promise<Outcome> {
  const soon = new AbortController();
  const end = (): void => soon.abort();
  over.addEventListener('abort', end, { once: true });
  try {
    return await new Promise<Outcome>((resolve) => {
      const waiting = [...addresses];
      let underWay = 0;
      const next = (): void => {
        clearTimeout(timer);
        const address = soon.signal.aborted ? undefined : waiting.shift();
        if (!address) {
          if (underWay === 0) resolve(undefined);
          return;
        }
        underWay += 1;
        if (!options.isProbe) timer = setTimeout(next, HEAD_START_MS);
        void ask(address, options, soon.signal).then((outcome) => {
          underWay -= 1;
          if (outcome !== undefined) {
            resolve(outcome);
            end();
          } else next();
        });
      };
      let timer: NodeJS.Timeout | undefined;
      soon.signal.addEventListener('abort', () => clearTimeout(timer));
      next();
    });
  } finally {
    over.removeEventListener('abort', end);
  }
}

async function resume(
  addresses: readonly ResolvedAddress[],
  options: OpenClientOptions,
  over: AbortSignal,
): Promise<Outcome> {
  const atMostMs = (options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS) / 3;
  for (const address of addresses) {
    const outcome = await ask(address, options, over, atMostMs);
    if (outcome !== undefined) return outcome;
  }
  return undefined;
}

/** A probe asks for the server's release first, because that takes a connection of its own. */
function ask(
  address: ResolvedAddress,
  options: OpenClientOptions,
  over: AbortSignal,
  atMostMs?: number,
): Promise<Outcome> {
  const knowsUntil = (signal: AbortSignal): SupportCheck => createSupportCheck(address, options.tls, signal);
  if (!options.isProbe) return requestSession(address, { ...options, knowsUntil }, over, atMostMs);
  const knows = knowsUntil(over);
  return knows('readGroup').then(() =>
    over.aborted ? undefined : requestSession(address, { ...options, knowsUntil: () => knows }, over, atMostMs),
  );
}

/** Requests a session from one server. If it is granted too late, it is ended at once. */
function requestSession(
  address: ResolvedAddress,
  options: OpenClientOptions & Pick<EstablishedConnection, 'knowsUntil'>,
  over: AbortSignal,
  atMostMs?: number,
): Promise<Outcome> {
  const { pass, sessionTimeoutMs = SESSION_TIMEOUT_MS, chroot, mayBeReadOnly, tls, knowsUntil } = options;
  return new Promise((resolve) => {
    const askedAt = currentTimestamp();
    const cutter = new PacketSplitter();
    let client: ProtocolClient | undefined;
    let isAsked = false;
    let isUnwanted = false;
    const settle = (outcome: Outcome): void => {
      stop();
      over.removeEventListener('abort', giveUp);
      resolve(outcome);
    };
    const giveUp = (): void => {
      if (client) return;
      // The server may be granting a new session right now, which would exist until its timeout.
      isUnwanted = isAsked && !pass;
      if (isUnwanted) socket.setTimeout(UNWANTED_MS, () => socket.destroy()).unref();
      else socket.destroy();
      settle(undefined);
    };
    const begin = (packet: Buffer): void => {
      const grant = readConnectResponse(packet);
      if (isUnwanted) {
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
          askedAt,
          server,
          zxid: pass?.zxid ?? 0n,
          knowsUntil,
          awaitsEnd: options.isProbe === true,
        },
        chroot,
      );
      settle(client);
    };
    const lose = (): void => {
      if (client) client.lose();
      else {
        isAsked = false;
        giveUp();
      }
    };
    const onReady = (ready: Socket): void => {
      isAsked = true;
      const key = pass && { id: BigInt(`0x${pass.id}`), password: pass.password };
      ready.write(connectPacket(Math.ceil(sessionTimeoutMs), pass?.zxid ?? 0n, key, mayBeReadOnly));
    };
    const onData = (chunk: Buffer): void => {
      try {
        for (const packet of cutter.cut(chunk)) {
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
    const stop = atMostMs === undefined ? () => undefined : setLoopAwareTimeout(atMostMs, giveUp);
    over.addEventListener('abort', giveUp, { once: true });
  });
}

/** Rotates the addresses, so that not all clients use the first one. */
function shuffled(addresses: readonly ResolvedAddress[]): ResolvedAddress[] {
  const from = Math.floor(Math.random() * addresses.length);
  return [...addresses.slice(from), ...addresses.slice(0, from)];
}

/** Puts the session's last server first: if sessions are local, only that server knows it. */
const ownFirst = (addresses: readonly ResolvedAddress[], own: string | undefined): ResolvedAddress[] => {
  const isOwn = ({ host, port }: ResolvedAddress): boolean => `${host}:${port}` === own;
  return [...addresses.filter(isOwn), ...addresses.filter((address) => !isOwn(address))];
};
