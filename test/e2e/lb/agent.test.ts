/** The agent and a balancer together, under load: containers come, go and die, and nobody who asks is let down. */
// @module-tag gcc
import { expect, it } from 'vitest';
import { at, useBalancedServices, type StartedServer } from '../../support/stories/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { docker } from '../../support/story.js';
import { registryScenario } from '../../support/stories/registry-scenario.js';

const here = useBalancedServices();

it('one server becomes five, and two, and no request fails; one that is killed takes along what it had begun, and no more', async () => {
  const story = registryScenario({
    ensembles: here.ensembles,
    cluster: here.cluster,
    session: () => here.session,
    topic: 'load',
  });
  const name = here.balancerName();
  const port = await freePort();
  const agent = await story.agent('--session-timeout', '10s');
  await agent.tells('leading');
  /**
   * Starts one that says itself what it is, and serves on when it is told to stop until it is told that it is enough.
   */
  const serve = async (suffix: string): Promise<StartedServer> => {
    // The service is called as nobody else's: an agent registers whatever runs on its engine.
    const container = await story.serve(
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
  await story.shows(first.name);
  await here.up(name, name, '--publish', String(port), '--root', story.root);
  const load = startLoad(port);
  await load.round();

  const others = await Promise.all(['2', '3', '4', '5'].map(serve));
  await here.awaitServers(name, [first, ...others]);
  const said = (): string[] => agent.lines.filter(({ event }) => event === 'balancer').map(({ message }) => message);
  await expect.poll(said).toContainEqual(expect.stringMatching(new RegExp(`^${name}: added`)));
  await load.hears(['1', '2', '3', '4', '5']);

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
  // What was under way in it is lost with it.
  expect((await during.stop()).failures.length).toBeLessThanOrEqual(32);
  const after = startLoad(port);
  await after.round();
  const last = await after.stop();
  expect([last.failures, [...last.answers.keys()].sort()]).toEqual([[], ['4', 'posted']]);
  agent.signal('SIGTERM');
  await agent.end();
});
