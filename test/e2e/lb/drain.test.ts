/** Tests the effect of a drain on a real balancer. Restarts under load are in test/soak/restart-drain.test.ts. */
// @module-tag gcc
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { at, useBalancedServices } from '../../support/scenarios/balanced-services.js';
import { succeed } from '../../support/scenario.js';

const here = useBalancedServices();

/** Opens a connection, and returns a function that sends a request on it and resolves with the whole response. */
function keepAlive(port: number): () => Promise<string> {
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  return async () => {
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    let response = '';
    while (!/\r\n\r\n./.test(response)) response += String(await once(socket, 'data'));
    return response;
  };
}

it('connections from before a reload do not reach a drained container, and the other servers stay', async () => {
  const balancer = here.balancerName();
  const port = await freePort();
  const served = await here.serve('drained', 2);
  const drained = at(served, 0);
  const other = at(served, 1);
  await here.up('drained', balancer, '--publish', String(port), '--hold', '0s');
  const clients = [keepAlive(port), keepAlive(port), keepAlive(port), keepAlive(port)];
  for (const request of clients) await request();

  const folder = await mkdtemp(join(tmpdir(), 'zkdtest-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'large.cfg'), 'global\n  tune.bufsize 65536\n');
  const statusWithLargeCookie = async (): Promise<number> => {
    const headers = { cookie: `a=${'x'.repeat(15_800)}` };
    return (await fetch(`http://127.0.0.1:${port}/`, { headers })).status;
  };
  expect(await statusWithLargeCookie()).toBe(400);
  await here.up('drained', balancer, '--haproxy-config', join(folder, 'large.cfg'));

  // Remove the record, as if its agent had exited.
  await here.forget('drained', other);
  await succeed(['containers', 'drain', drained.name], here.only);
  expect((await here.haproxy(balancer)).servers).toEqual([other.key]);
  for (const request of clients) expect(await request()).toContain(other.name);
  expect(await statusWithLargeCookie()).toBe(200);

  await succeed(['containers', 'undrain', drained.name], here.only);
  await here.awaitServers(balancer, served);
});
