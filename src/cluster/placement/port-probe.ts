/** Checks whether a TCP port of this machine is free. */
import { connect, createServer } from 'node:net';
import { ZkdError } from '../../errors.js';

/** This timeout is short, because a server on this machine accepts a connection at once. */
const CONNECT_TIMEOUT_MS = 500;
const LOOPBACK_OF: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** Returns whether the port is free at this address. Rejects with `usage` if the address is not local. */
export async function isPortFree(
  host: string,
  port: number,
  platform: NodeJS.Platform = process.platform,
): Promise<boolean> {
  if (!(await canListen(host, port))) return false;
  // macOS and Windows let a socket listen on 127.0.0.1:2181 while another one listens on *:2181, and the reverse.
  return platform === 'linux' || !(await acceptsConnection(LOOPBACK_OF[host] ?? host, port));
}

/** Returns whether a process can listen on this port now. Rejects with `usage` if the address is not local. */
export function canListen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRNOTAVAIL') return resolve(error.code !== 'EADDRINUSE' && error.code !== 'EACCES');
      reject(
        new ZkdError('usage', `Bind address ${host} is not an address of this machine`, {
          cause: error,
          suggestions: ['--bind 127.0.0.1'],
        }),
      );
    });
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

function acceptsConnection(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    const finish = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    socket.once('connect', () => finish(true));
    socket.once('timeout', () => finish(false));
    socket.on('error', () => finish(false));
  });
}
