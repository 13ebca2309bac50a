/** Runs the first part of docs/swarm.md as written, on four hosts. The other swarm-*.test.ts cover the rest. */
// @module-tag root
import { expect, it } from 'vitest';
import { useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { MANUAL_HOSTS, readSwarmManual, runManual } from '../support/scenarios/swarm-manual.js';

const hosts = useSwarmHosts(MANUAL_HOSTS);

it('the manual creates an ensemble on three hosts, and replaces a lost host', async () => {
  await runManual(hosts, (await readSwarmManual()).ensemble);
  const environment = await hosts.run('host2', 'zkd cluster env zk --format dotenv');
  expect(environment.all).toContain('ZKD_CONNECT=host1:2181,host2:2181,host4:2181\n');
  expect(
    (await hosts.run('host4', 'eval "$(zkd cluster env zk)"; ZKD_CONNECT=host4:2181 zkd znode get /hello')).all,
  ).toContain('again');
  expect((await hosts.run('host1', 'zkd cluster trace zk')).all).toMatch(/ 4 +broadcast: serves as /);
  const down = await hosts.run('host1', 'zkd cluster down zk --volumes --force');
  expect(down.exitCode, down.all).toBe(0);
  expect((await hosts.run('host1', 'docker config ls --quiet; docker secret ls --quiet')).all).toBe('');
});
