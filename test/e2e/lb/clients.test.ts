/** Tests what servers behind a balancer learn about their clients, and which client gets which server. */
// @module-tag bridge
// @module-tag gcc
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingHttpHeaders } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { useBalancedServices } from '../../support/scenarios/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import { docker } from '../../support/scenario.js';
import { bridgeAddress } from '../../support/machines/bridge-address.js';

const here = useBalancedServices();

it('a server gets the address and scheme of its client, and is checked with the host name that it expects', async () => {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(({ headers }, response) => {
    seen.push(headers);
    response.writeHead(headers.host === 'shop.example' || headers['x-forwarded-for'] ? 200 : 404).end();
  }).listen(0, bridgeAddress());
  here.ensembles.defer(async () => void server.close());
  await once(server, 'listening');
  const { port: serverPort } = server.address() as AddressInfo;
  await here.register('told', { id: 'a'.repeat(64), name: 'told-1', address: bridgeAddress() }, 1, serverPort);
  const name = here.balancerName();
  const port = await freePort();
  const check = ['--check-path', '/', '--check-host', 'shop.example', '--check-status', '200'];
  const { balancer } = await here.up('told', name, '--publish', String(port), ...check);
  expect(balancer).toMatchObject({ up: 1, checkHost: 'shop.example' });
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
  // Health checks have no such header.
  const clientHeaders = seen.findLast((headers) => headers['x-forwarded-for']);
  expect(clientHeaders).toMatchObject({ 'x-forwarded-proto': 'http' });
  expect(clientHeaders?.['x-forwarded-for']).toMatch(/^[\d.]+$/);
});

it('a request that takes longer than --request-timeout fails with 504', async () => {
  const server = createServer(() => undefined).listen(0, bridgeAddress());
  here.ensembles.defer(async () => void server.close());
  await once(server, 'listening');
  const { port: serverPort } = server.address() as AddressInfo;
  await here.register('slow', { id: 'd'.repeat(64), name: 'slow-1', address: bridgeAddress() }, 1, serverPort);
  const name = here.balancerName();
  const port = await freePort();
  await here.up('slow', name, '--publish', String(port), '--request-timeout', '300ms');
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(504);
});

it('the result of a failed health check is reported for each server', async () => {
  const server = createServer((_, response) => void response.writeHead(404).end()).listen(0, bridgeAddress());
  const silent = createTcpServer((socket) => void socket.on('error', () => undefined)).listen(0, bridgeAddress());
  for (const one of [server, silent]) here.ensembles.defer(async () => void one.close());
  await Promise.all([once(server, 'listening'), once(silent, 'listening')]);
  const portOf = (one: { address(): unknown }): number => (one.address() as AddressInfo).port;
  const answering = portOf(server);
  const quiet = portOf(silent);
  const closed = await freePort(bridgeAddress());
  for (const port of [answering, quiet, closed])
    await here.register('ill', { id: 'c'.repeat(64), name: `ill-${port}`, address: bridgeAddress() }, 1, port);
  const { balancer } = await here.up('ill', here.balancerName(), '--check-path', '/');
  const keyOf = (port: number): string => `${bridgeAddress()}:${port}`;
  expect(new Map(balancer.failedChecks.map((check) => [check.server, check]))).toEqual(
    new Map([
      [keyOf(answering), expect.objectContaining({ status: 'L7STS', code: 404 })],
      [keyOf(quiet), expect.objectContaining({ status: 'L7TOUT', code: null })],
      [
        keyOf(closed),
        expect.objectContaining({ status: 'L4CON', reason: expect.stringContaining('refused') as string }),
      ],
    ]),
  );
});

it('a TCP server gets a header of the PROXY protocol', async () => {
  const signature = '\r\n\r\n\0\r\nQUIT\n';
  const server = createTcpServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (chunk: Buffer) => socket.end(String(chunk.toString('latin1').startsWith(signature))));
  }).listen(0, bridgeAddress());
  here.ensembles.defer(async () => void server.close());
  await once(server, 'listening');
  const { port: serverPort } = server.address() as AddressInfo;
  await here.register('raw', { id: 'b'.repeat(64), name: 'raw-1', address: bridgeAddress() }, 1, serverPort);
  const name = here.balancerName();
  const port = await freePort();
  await here.up('raw', name, '--publish', String(port), '--mode', 'tcp', '--proxy-protocol');
  const client = connect(port, '127.0.0.1');
  client.write('hello');
  const [answer] = (await once(client, 'data')) as [Buffer];
  expect(answer.toString()).toBe('true');
});

it('a client with a cookie stays with its server, also after a restart of the balancer', async () => {
  const servers = await here.serve('sticky', 3);
  const name = here.balancerName();
  const port = await freePort();
  await here.up('sticky', name, '--publish', String(port), '--sticky');
  const sendRequest = async (cookie = ''): Promise<{ server: string; cookie: string }> => {
    const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { cookie } });
    return { server: await response.text(), cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '' };
  };
  const first = await sendRequest();
  for (let round = 0; round < 10; round += 1) expect((await sendRequest(first.cookie)).server).toBe(first.server);
  await docker('restart', '--time', '1', name);
  await here.awaitServers(name, servers);
  for (let round = 0; round < 10; round += 1) expect((await sendRequest(first.cookie)).server).toBe(first.server);
  const others = await Promise.all(Array.from({ length: 10 }, () => sendRequest()));
  expect(new Set(others.map(({ server }) => server)).size).toBeGreaterThan(1);
});

it('a TCP client stays with its server by its address, and servers with a different weight can be added', async () => {
  await here.serve('steady', 2);
  const name = here.balancerName();
  const port = await freePort();
  await here.up('steady', name, '--publish', String(port), '--mode', 'tcp', '--sticky');
  await here.register('steady', await here.start('steady'), 3);
  expect((await here.up('steady', name)).balancer).toMatchObject({ up: 3, problem: null });
  const sendRequest = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}/`)).text();
  const first = await sendRequest();
  for (let round = 0; round < 10; round += 1) expect(await sendRequest()).toBe(first);
});
