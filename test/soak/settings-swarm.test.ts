/** Secret settings of a member on a swarm. */
import { expect, it } from 'vitest';
import { IMAGE } from '../support/images.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';

const hosts = useSwarmHosts(['host1']);

const { succeed } = commandsOn(hosts);

// The short form is in test/e2e/cluster/server-settings.test.ts.
it('a secret outside ASCII is passed to the server as a Java property', { timeout: 600_000 }, async () => {
  await succeed('docker swarm init --advertise-addr 10.0.0.1');
  const settings = `--swarm --size 1 --image ${IMAGE} --heap 64m --set ssl.keyStore.password=clé`;
  await succeed(`zkd cluster up zk --yes --timeout 5m ${settings}`);
  const container = (await succeed('docker ps --quiet --filter name=zkd-zk-1')).trim();
  const read = (path: string): Promise<string> => succeed(`docker exec ${container} cat ${path}`);
  expect(await read('/proc/1/cmdline')).toContain('@/zkd/properties');
  expect(await read('/zkd/properties')).toContain('"-Dzookeeper.ssl.keyStore.password=clé"');
  expect(await read('/conf/zoo.cfg')).not.toContain('ssl.keyStore.password');
  expect(await succeed('docker service inspect zkd-zk-1')).not.toContain('clé');
});
