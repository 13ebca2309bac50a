/** Fakes the host's ports for tests that must not open sockets. All ports are free unless a test occupies them. */
import net from 'node:net';
import { afterAll, beforeAll, beforeEach, vi } from 'vitest';

function refuseConnection(this: net.Socket): net.Socket {
  return this.destroy(Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' }));
}

/**
 * Replaces `listen` for a whole test file, including its setup. Returns the set of occupied ports, which is cleared
 * before each test.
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

/** Refuses every connection, as when a rollout tries the port of a container that has no health check. */
export function useRefusedConnections(): void {
  beforeEach(() => {
    const connect = vi.spyOn(net.Socket.prototype, 'connect').mockImplementation(refuseConnection);
    return () => connect.mockRestore();
  });
}
