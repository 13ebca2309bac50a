/**
 * A proxy between a session and its server that can drop connections, block new ones, discard the server's replies, or
 * freeze all traffic.
 */
import { once } from 'node:events';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import type { ServerAddress } from '../../../src/zookeeper/index.js';

export type ProxyMode =
  | 'open'
  | 'cut' // every connection ends, and new ones end at once
  | 'deaf' // what the server says is lost, what the client says arrives
  | 'frozen'; // nothing passes either way

export interface ServerProxy {
  readonly address: ServerAddress;
  become(mode: ProxyMode): void;
  /** Closes the current connections, without changing how new ones are handled. */
  drop(): void;
  /**
   * Closes the current connections, and limits the session timeout of new ones. Resolves when a server has granted
   * that timeout.
   */
  shorten(sessionMs: number): Promise<void>;
  /**
   * Resolves when the proxy has discarded a reply, which shows that the server has executed the request.
   */
  loses(): Promise<void>;
  /** Freezes at the first reply that contains this text, such as the path of a created znode. Resolves then. */
  freezeAt(text: string): Promise<void>;
  close(): Promise<void>;
}

/**
 * Opens a proxy that forwards each new connection to the next server in the list. With `freezesAfter`, it freezes once
 * the servers have sent that many bytes, so that a transfer is interrupted however fast the machine is.
 */
export async function openServerProxy(
  targets: readonly ServerAddress[],
  { freezesAfter = Infinity }: { readonly freezesAfter?: number } = {},
): Promise<ServerProxy> {
  const sockets = new Set<Socket>();
  let mode: ProxyMode = 'open';
  let turn = 0;
  let said = 0;
  let markLost = (): void => undefined;
  let awaited: { readonly text: string; readonly onFrozen: () => void } | undefined;
  let longest: { readonly sessionMs: number; readonly isGranted: () => void } | undefined;
  const drop = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer((client) => {
    const target = targets[turn++ % targets.length];
    if (mode === 'cut' || !target) {
      client.destroy();
      return;
    }
    const upstream = createConnection(target);
    let heard = 0;
    let wantsSession = false;
    client.on('data', (chunk: Buffer) => {
      if (heard === 0) wantsSession = isConnectRequest(chunk);
      const timeAt = CONNECT_TIME - heard;
      heard += chunk.length;
      if (!longest || !wantsSession || timeAt < 0 || timeAt + 4 > chunk.length) return;
      chunk.writeInt32BE(Math.min(longest.sessionMs, chunk.readInt32BE(timeAt)), timeAt);
      upstream.once('data', longest.isGranted);
    });
    for (const [socket, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(socket);
      socket.setNoDelay(true);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        sockets.delete(socket);
        other.destroy();
      });
      socket.on('data', (chunk: Buffer) => {
        if (socket === upstream) said += chunk.length;
        if (said > freezesAfter) mode = 'frozen';
        if (socket === upstream && awaited && chunk.includes(awaited.text)) {
          mode = 'frozen';
          awaited.onFrozen();
          awaited = undefined;
        }
        if (mode === 'open' || (mode === 'deaf' && socket === client)) other.write(chunk);
        else if (mode === 'deaf' && !isPing(chunk)) markLost();
      });
    }
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    address: { host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    become(next) {
      mode = next;
      if (mode === 'cut') drop();
    },
    drop,
    shorten: (sessionMs) =>
      new Promise((isGranted) => {
        longest = { sessionMs, isGranted };
        drop();
      }),
    loses: () => new Promise((resolve) => (markLost = resolve)),
    freezeAt: (text) => new Promise((onFrozen) => (awaited = { text, onFrozen })),
    async close() {
      drop();
      server.close();
      await once(server, 'close');
    },
  };
}

/** Whether a packet is the reply to a ping. The request number follows the length. */
const isPing = (packet: Buffer): boolean => packet.length === 20 && packet.readInt32BE(4) === -2;

/**
 * The offset of the timeout in a connect request, after the length, version and zxid. Clients may send the length
 * separately.
 */
const CONNECT_TIME = 16;
const isConnectRequest = (start: Buffer): boolean => start.length >= 4 && [44, 45].includes(start.readInt32BE());

/** An echo server for any number of connections. */
export interface Echo {
  /** Opens a new connection, and returns what is echoed on it. */
  echo(): Promise<(text: string) => Promise<string>>;
  close(): Promise<void>;
}

export async function openEcho(): Promise<Echo> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.on('error', () => undefined));
    socket.pipe(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    async echo() {
      const socket = createConnection((server.address() as AddressInfo).port, '127.0.0.1');
      sockets.add(socket);
      await once(socket, 'connect');
      return async (text) => {
        socket.write(text);
        const [answer] = (await once(socket, 'data')) as [Buffer];
        return answer.toString();
      };
    },
    async close() {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
