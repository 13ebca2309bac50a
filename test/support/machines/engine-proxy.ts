/** TCP and TLS listeners that tests put between zkd and an engine, to forward connections or to misbehave. */
import { readFileSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { TlsOptions } from 'node:tls';
import { ENGINE_SOCKET } from './machine.js';

/** A listening port. `sockets` are its currently open connections. */
export interface TcpListener {
  readonly port: number;
  readonly sockets: Set<Socket>;
  close(): void;
}

/** Listens on a free port, by default on loopback, and passes each connection to the handler. */
export async function openTcpListener(
  onConnection: (socket: Socket) => void,
  tls?: TlsOptions,
  host = '127.0.0.1',
): Promise<TcpListener> {
  const sockets = new Set<Socket>();
  const accept = (socket: Socket): void => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    socket.on('error', () => undefined);
    onConnection(socket);
  };
  const server: Server =
    tls === undefined
      ? createServer({ allowHalfOpen: true }, accept)
      : createTlsServer({ ...tls, allowHalfOpen: true }, accept);
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  return {
    port: (server.address() as AddressInfo).port,
    sockets,
    close() {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

/** Returns whether the peer runs as this user. Any user can reach a port, and access to the engine amounts to root. */
function isOfThisUser({ remotePort = 0, localPort = 0 }: Socket): boolean {
  const [from, to] = [remotePort, localPort].map((port) => port.toString(16).toUpperCase().padStart(4, '0'));
  // The peer's open socket: addresses, state, queues, timer, retransmissions, user, timeout, inode.
  const row = new RegExp(`:${from} \\w+:${to}( +\\S+){4} +${process.getuid?.()} +\\d+ [1-9]`);
  // A row can be missed while other connections come and go.
  return [1, 2, 3].some(() => row.test(readFileSync('/proc/net/tcp', 'utf8')));
}

/** Forwards a connection to the engine's socket. Drops it after `cutAfter` bytes of responses. */
export function forwardToEngine(socket: Socket, { cutAfter = Infinity }: { readonly cutAfter?: number } = {}): void {
  if (!isOfThisUser(socket)) {
    socket.destroy();
    return;
  }
  const engine = connect({ path: ENGINE_SOCKET, allowHalfOpen: true });
  engine.on('error', () => socket.destroy());
  socket.on('close', () => engine.destroy());
  socket.pipe(engine);
  let passed = 0;
  engine.on('data', (chunk: Buffer) => {
    const rest = chunk.subarray(0, cutAfter - passed);
    passed += rest.length;
    socket.write(rest);
    if (passed >= cutAfter) socket.end(() => socket.destroy());
  });
  engine.on('end', () => socket.end());
}
