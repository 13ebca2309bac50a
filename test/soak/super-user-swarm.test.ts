/** The super user on a swarm of two managers, of which only one has a member. */
import { expect, it } from 'vitest';
import { IMAGE } from '../support/images.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';

const NAMES = ['host1', 'host2'];
const hosts = useSwarmHosts(NAMES);

const { succeed } = commandsOn(hosts);
const UP = 'zkd cluster up zk --yes --timeout 5m';
const READ = 'zkd znode get /closed --timeout 1m';

it('the super user can connect from every manager, even after a key rotation', { timeout: 900_000 }, async () => {
  await succeed('docker swarm init --advertise-addr 10.0.0.1');
  const token = await succeed('docker swarm join-token --quiet manager');
  await succeed(`docker swarm join --token ${token} 10.0.0.1:2377`, 'host2');
  await succeed(`${UP} --swarm --secure --size 1 --image ${IMAGE} --heap 64m`);
  await succeed('zkd znode create /closed hello --acl x509:CN=gone:cdrwa --timeout 1m');
  expect((await hosts.run('host1', READ)).all).toContain('--super-user');
  for (const host of NAMES) expect(await succeed(`${READ} --super-user`, host)).toContain('hello');
  await succeed(`${UP} --rotate-keys`);
  for (const host of NAMES) expect(await succeed(`${READ} --super-user`, host)).toContain('hello');
});
