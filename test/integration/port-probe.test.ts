/** Detection of local ports that are in use, on systems other than Linux. */
import { once } from 'node:events';
import { createServer, Server, type AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isPortFree } from '../../src/cluster/placement/port-probe.js';

/** Lets every listen succeed, as BSD sockets do if the other server has a wider or narrower address. */
function allowSharedPorts(): void {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, ...args: unknown[]) {
    queueMicrotask(args.at(-1) as () => void);
    return this;
  });
  onTestFinished(() => listen.mockRestore());
}

describe('the port probe on macOS', () => {
  it.each(['127.0.0.1', '0.0.0.0'])('finds a server although it can listen on %s itself', async (bind) => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    allowSharedPorts();
    expect(await isPortFree(bind, port, 'darwin')).toBe(false);
    await once(server.close(), 'close');
    expect(await isPortFree(bind, port, 'darwin')).toBe(true);
  });
});
