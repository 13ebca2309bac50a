import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';

/** The system may offer a port again as long as its first user has not bound it. */
const returnedPorts = new Set<number>();

/** Returns a port that is currently free, and that this process has not returned before. */
export async function freePort(address = '127.0.0.1'): Promise<number> {
  const server = createServer().listen(0, address);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  if (returnedPorts.has(port)) return freePort(address);
  returnedPorts.add(port);
  return port;
}
