/** Keeps unit and command tests off the network: opening a socket throws, and no host name resolves. */
import { syncBuiltinESMExports } from 'node:module';
import dns from 'node:dns/promises';
import net from 'node:net';
import { afterAll, beforeAll } from 'vitest';

// oxlint-disable-next-line typescript/unbound-method -- put back as it was
const connect = net.Socket.prototype.connect;
const { lookup } = dns;
beforeAll(() => {
  net.Socket.prototype.connect = () => {
    throw new Error('A unit test opened a socket');
  };
  dns.lookup = (name: string): Promise<never> =>
    Promise.reject(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }));
  syncBuiltinESMExports();
});
afterAll(() => {
  net.Socket.prototype.connect = connect;
  dns.lookup = lookup;
  syncBuiltinESMExports();
});
