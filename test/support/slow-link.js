// A proxy on loopback that delays all data, like the link between a laptop and production.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

function forward(source, target, delayMs) {
  source.on('data', (chunk) => setTimeout(() => target.write(chunk), delayMs));
  source.on('end', () => setTimeout(() => target.end(), delayMs));
  source.on('error', () => target.destroy());
}

/** Opens a link to a server's `host` and `port` with this round-trip time. Returns its own port, and `close`. */
export async function openSlowLink(address, roundTripMs) {
  const socketOptions = { allowHalfOpen: true, noDelay: true };
  const sockets = new Set();
  const proxy = createServer(socketOptions, (client) => {
    const server = connect({ ...address, ...socketOptions });
    sockets.add(client).add(server);
    forward(client, server, roundTripMs / 2);
    forward(server, client, roundTripMs / 2);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return {
    port: proxy.address().port,
    close() {
      proxy.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
