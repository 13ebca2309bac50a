/**
 * Tests a balancer whose registry is unavailable for longer than the session timeout. The short form is in
 * test/commands/lb/sync.test.ts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { useBalancedServices } from '../support/scenarios/balanced-services.js';
import { freePort } from '../support/free-port.js';
import { startLoad } from '../support/clients/keep-alive-load.js';
import { expectFailure, run, succeed } from '../support/scenario.js';

const here = useBalancedServices();

it('a balancer keeps its servers while the registry is unreachable, and follows it again afterwards', async () => {
  const name = here.balancerName();
  const port = await freePort();
  const servers = await here.serve('away', 2);
  await here.up('away', name, '--publish', String(port));
  const watch = await here.watch(name, '--session-timeout', '4s');
  await succeed(['cluster', 'stop', here.cluster.name], here.only);
  await expectFailure(
    ['lb', 'sync', name, '--timeout', '1s'],
    { exitCode: 6, code: 'zookeeper-unavailable', messageParts: [] },
    here.only,
  );
  // Wait for longer than the session timeout.
  await sleep(5000);
  await here.awaitServers(name, servers);
  const load = startLoad(port);
  await load.waitFor(servers.map((server) => server.name));
  expect((await run(['lb', 'ls'], here.only)).exitCode).toBe(0);
  await succeed(['cluster', 'start', here.cluster.name], here.only);
  const third = await here.start('away');
  // Register with zkd, because the test's own session may have expired.
  await succeed(['containers', 'register', third.name, '--service', 'away', '--port', '80', '--persistent'], here.only);
  await here.awaitServers(name, [...servers, third]);
  await load.waitFor([third.name]);
  expect((await load.stop()).failures).toEqual([]);
  expect(await watch.stop()).toBe(130);
});
