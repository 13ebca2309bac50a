import { duplexPair } from 'node:stream';
import { connect, TLSSocket } from 'node:tls';

const results = new Map<string, Promise<boolean>>();

/** Whether OpenSSL, trusting `ca`, accepts a peer that has this key and chain. The handshake runs in memory. */
export function isTrustedBy(identity: string, ca: string): Promise<boolean> {
  const key = JSON.stringify([identity, ca]);
  const result = results.get(key) ?? shakeHands(identity, ca);
  results.set(key, result);
  return result;
}

function shakeHands(identity: string, ca: string): Promise<boolean> {
  const [near, far] = duplexPair();
  const server = new TLSSocket(far, { isServer: true, key: identity, cert: identity });
  server.on('error', () => undefined);
  return new Promise<boolean>((resolve, reject) => {
    const client = connect({ socket: near, ca, servername: 'localhost', rejectUnauthorized: false }, () => {
      resolve(client.authorized);
      client.destroy();
      server.destroy();
    });
    client.on('error', reject);
  });
}
