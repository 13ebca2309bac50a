/** A TCP balancer on loopback, which lasts for one test. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

/** Forwards each connection to the next of the targets, and returns its own address. */
export async function balance(targets: readonly string[], host = '127.0.0.1', port = 0): Promise<string> {
  let turn = 0;
  const balancer = createServer((client) => {
    const target = targets[turn++ % targets.length] ?? '';
    const server = connect(Number(target.split(':')[1]), '127.0.0.1');
    client.on('error', () => server.destroy()).pipe(server);
    server.on('error', () => client.destroy()).pipe(client);
  });
  await once(balancer.listen(port, host), 'listening');
  onTestFinished(() => void balancer.close());
  return `${host}:${(balancer.address() as AddressInfo).port}`;
}
