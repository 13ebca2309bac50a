/** Tests the agent and a balancer together under load, while containers start, stop and are killed. */
// @module-tag gcc
import { expect, it } from 'vitest';
import { at, useBalancedServices, type StartedServer } from '../../support/scenarios/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { docker } from '../../support/scenario.js';
import { registryScenario } from '../../support/scenarios/registry.js';

const here = useBalancedServices();

it('no request fails while a service scales from one server to five to two, and a killed server loses only its in-flight requests', async () => {
  const scenario = registryScenario({
    ensembles: here.ensembles,
    cluster: here.cluster,
    session: () => here.session,
    topic: 'load',
  });
  const name = here.balancerName();
  const port = await freePort();
  const agent = await scenario.agent('--session-timeout', '10s');
  await agent.waitForEvent('leading');
  /** Starts a labelled server that keeps serving after its stop signal, until the test lets it exit. */
  const serve = async (suffix: string): Promise<StartedServer> => {
    // The service needs a unique name, because an agent registers every container on its engine.
    const container = await scenario.serve(
      suffix,
      '--label',
      `zkd.service=${name}`,
      '--env',
      `NAME=${suffix}`,
      '--env',
      'GRACE_MS=60000',
    );
    const format = `{{.Id}} {{(index .NetworkSettings.Networks "zkd-${here.cluster.name}").IPAddress}}`;
    const [id = '', address = ''] = (await docker('inspect', '--format', format, container)).split(' ');
    return { id, name: container, address, key: `${address}:80` };
  };
  const first = await serve('1');
  await scenario.waitForRegistered(first.name);
  await here.up(name, name, '--publish', String(port), '--root', scenario.root);
  const load = startLoad(port);
  await load.round();

  const others = await Promise.all(['2', '3', '4', '5'].map(serve));
  await here.awaitServers(name, [first, ...others]);
  const said = (): string[] => agent.lines.filter(({ event }) => event === 'balancer').map(({ message }) => message);
  await expect.poll(said).toContainEqual(expect.stringMatching(new RegExp(`^${name}: added`)));
  await load.waitFor(['1', '2', '3', '4', '5']);

  const stays = at(others, 2);
  const dies = at(others, 3);
  const going = [first, at(others, 0), at(others, 1)].map(({ name: container }) => container);
  const gone = going.map((container) => docker('stop', '--time', '60', container));
  await here.awaitServers(name, [stays, dies]);
  await load.round();
  await docker('kill', '--signal', 'USR1', ...going);
  await Promise.all(gone);
  await load.round();
  const { failures, answers } = await load.stop();
  expect([failures, [...answers.keys()].sort()]).toEqual([[], ['1', '2', '3', '4', '5', 'posted']]);

  const during = startLoad(port);
  await during.round();
  await docker('kill', dies.name);
  await here.awaitServers(name, [stays]);
  // The requests that were in flight in the killed server are lost.
  expect((await during.stop()).failures.length).toBeLessThanOrEqual(32);
  const after = startLoad(port);
  await after.round();
  const last = await after.stop();
  expect([last.failures, [...last.answers.keys()].sort()]).toEqual([[], ['4', 'posted']]);
  agent.signal('SIGTERM');
  await agent.end();
});
