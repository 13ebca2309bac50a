/** A secure ensemble on three hosts, and a fourth manager without a member. */
import { expect, it } from 'vitest';
import { IMAGE } from '../support/images.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';

const NAMES = ['host1', 'host2', 'host3', 'host4'];
const hosts = useSwarmHosts(NAMES);

const { succeed } = commandsOn(hosts);
const UP = 'zkd cluster up zk --yes --timeout 3m';
const CREATE = `${UP} --swarm --image ${IMAGE} --heap 96m`;
const AS_USER = 'set -a; . /run/users/shop/zkd.env; zkd znode get /kept';

it('is converted, and every manager gets in', async () => {
  await succeed('docker swarm init --advertise-addr 10.0.0.1');
  const token = await succeed('docker swarm join-token --quiet manager');
  for (const host of NAMES.slice(1)) await succeed(`docker swarm join --token ${token} 10.0.0.1:2377`, host);
  expect(await succeed(`${CREATE} && zkd znode create /kept hello`)).toContain('--secure');
  await succeed(`${UP} --secure`);
  for (const host of NAMES) expect(await succeed('zkd cluster status', host)).toContain('healthy, secure');
  await succeed('zkd cluster down zk --volumes');
  expect(await succeed('docker secret ls --quiet; docker config ls --quiet; docker service ls --quiet')).toBe('');
});

it('keeps its keys and users while it grows and while it is down, and shows no key', async () => {
  await succeed(
    `${CREATE} --secure --size 1 && zkd znode create /kept hello && zkd cluster user add shop --out /run/users`,
  );
  await succeed(`${UP} --size 3 && zkd cluster backup /dev/null && zkd cluster down zk && ${UP}`);
  expect(await succeed(AS_USER)).toContain('hello');
  const seen = await succeed(
    'docker config inspect --pretty $(docker config ls -q); docker service inspect $(docker service ls -q); zkd cluster logs',
  );
  expect([seen.includes('BEGIN CERTIFICATE'), seen.includes('PRIVATE KEY')]).toEqual([true, false]);
  await succeed(`${UP} --replace-host host3=host4`);
  await succeed('zkd cluster user rm shop --timeout 3m', 'host3');
  expect((await hosts.run('host1', AS_USER)).all).toContain('removed or expired');
});
