/** The host's listening ports in a test that must not open sockets: all are free but those a test takes. */
import net from 'node:net';
import { afterAll, beforeAll, beforeEach } from 'vitest';

function refuseConnection(this: net.Socket): net.Socket {
  return this.destroy(Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' }));
}

/**
 * Replaces listening for a whole file, also for what it prepares before its tests; answers the set of taken ports,
 * emptied before each test.
 */
export function useFakeHostPorts(): Set<number> {
  const taken = new Set<number>();
  // oxlint-disable-next-line typescript/unbound-method -- put back as it was
  const listen = net.Server.prototype.listen;
  let connect: net.Socket['connect'];
  beforeEach(() => taken.clear());
  beforeAll(() => {
    net.Server.prototype.listen = function (this: net.Server, ...args: unknown[]) {
      const { port } = args[0] as { port: number };
      const done = args.at(-1) as () => void;
      queueMicrotask(() => {
        if (taken.has(port)) this.emit('error', Object.assign(new Error('listen EADDRINUSE'), { code: 'EADDRINUSE' }));
        else done();
      });
      return this;
    } as typeof listen;
    // oxlint-disable-next-line typescript/unbound-method -- put back as it was
    connect = net.Socket.prototype.connect;
    // On other systems, the port probe also tries to connect.
    if (process.platform !== 'linux') net.Socket.prototype.connect = refuseConnection;
  });
  afterAll(() => {
    net.Server.prototype.listen = listen;
    net.Socket.prototype.connect = connect;
  });
  return taken;
}
