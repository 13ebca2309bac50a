/** A secure ensemble on three hosts, and a fourth manager without a member. */
import { beforeAll, expect, it } from 'vitest';
import { IMAGE, IMAGE_3_9 } from '../support/images.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';

const NAMES = ['host1', 'host2', 'host3', 'host4'];
const hosts = useSwarmHosts(NAMES);

const { succeed, see } = commandsOn(hosts);
const UP = 'zkd cluster up zk --yes --timeout 3m';
const CREATE = `${UP} --swarm --image ${IMAGE} --heap 96m`;
const AS_USER = 'set -a; . /run/users/shop/zkd.env; zkd znode get /kept';

beforeAll(async () => {
  await succeed('docker swarm init --advertise-addr 10.0.0.1');
  const token = await succeed('docker swarm join-token --quiet manager');
  for (const host of NAMES.slice(1)) await succeed(`docker swarm join --token ${token} 10.0.0.1:2377`, host);
});

it('an ensemble is converted, and zkd can connect from every manager', async () => {
  if (IMAGE_3_9 !== IMAGE) for (const host of NAMES) await hosts.load(host, IMAGE_3_9);
  const create = `${UP} --swarm --image ${IMAGE_3_9} --heap 96m`;
  expect(await succeed(`${create} && zkd znode create /kept hello`)).toContain('--secure');
  await succeed(`${UP} --secure`);
  for (const host of NAMES) expect(await succeed('zkd cluster status', host)).toContain('healthy, secure');
  await succeed('zkd cluster down zk --volumes');
  expect(await succeed('docker secret ls --quiet; docker config ls --quiet; docker service ls --quiet')).toBe('');
});

it('an ensemble keeps its keys and users through a resize and a down, and exposes no key', async () => {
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
  await succeed('zkd cluster down zk --volumes');
});

it('a lost host that comes back receives no data, and accepts no writes', async () => {
  // The containers of zkd's jobs disappear with their services.
  await see('echo "containers: [$(docker ps --all --format {{.Names}})]"', 'containers: []', 'host3');
  // The earlier tests leave emptied volumes on the host, whose names would match those that are mounted below.
  await succeed('docker volume ls --quiet | xargs --no-run-if-empty docker volume rm', 'host3');
  await succeed(`${CREATE} --secure && zkd znode create /kept hello`);
  await succeed('zkd cluster user add leaver stayer --out /run/users --timeout 3m');
  const files = await succeed('tar -C /run -cz users | base64');
  // A manager that comes back would get the new keys, and can cost the swarm its leader for a while.
  await succeed('docker node demote host3');
  await see('docker info --format "manager={{.Swarm.ControlAvailable}}"', 'manager=false', 'host3');
  await hosts.cutPower('host3');
  await see('zkd cluster status', 'zkd cluster up zk --replace-host host3=host4');
  await succeed('zkd cluster up zk --replace-host host3=host4 --timeout 3m');
  await succeed('zkd cluster user rm leaver --timeout 3m && zkd znode create /later after-the-loss');

  await hosts.start('host3');
  await see('docker node ls --format "{{.Hostname}} {{.Status}}"', 'host3 Ready');
  // The swarm has removed the member's container, so its server is started by hand from the volumes.
  const mounts = ['conf', 'data', 'datalog'].map(
    (kind) => `-v $(docker volume ls -qf name=^zkd-zk-3-${kind}[.]):/${kind}`,
  );
  const start = `docker run -d --name returned --hostname host3 --network zkd-zk --network-alias host3 -p 2181:2181`;
  // The host cannot attach a container while it still removes its old part of the overlay network.
  const attempt = `docker rm --force returned; ${start} --user 1000:1000 ${mounts.join(' ')} ${IMAGE}`;
  await see(`${attempt} && echo STARTED`, 'STARTED', 'host3');
  // The server reaches the members, which abort the handshake. The exception varies, but its stack trace does not.
  await see('docker logs returned', 'SSLSocketImpl.startHandshake', 'host3');

  await succeed(`echo '${files}' | base64 -d | tar -C /run -xz`, 'host3');
  await succeed('docker cp returned:/conf /run/old', 'host3');
  const createAs = (certificate: string, server: string) =>
    hosts.run(
      'host3',
      `zkd znode create /by-$RANDOM --connect ${server}:2181 --tls-ca /run/users/stayer/ca.pem --tls-cert ${certificate} --timeout 10s`,
    );
  expect((await createAs('/run/users/stayer/user.pem', 'host1')).exitCode).toBe(0);
  for (const certificate of ['/run/users/leaver/user.pem', '/run/old/member.pem']) {
    expect((await createAs(certificate, 'host3')).exitCode).toBe(6);
    expect((await createAs(certificate, 'host1')).all).toContain('rejected the client certificate');
  }
  const holds = (text: string) => hosts.run('host3', `docker exec returned grep -rq ${text} /data /datalog`);
  expect([(await holds('hello')).exitCode, (await holds('after-the-loss')).exitCode]).toEqual([0, 1]);
  expect((await succeed('zkd znode ls /')).match(/by-/g)).toHaveLength(1);
  expect(await succeed('zkd cluster status')).toMatch(/healthy, secure[^]*user stayer keep working/);

  // The swarm can keep the network attachment of a removed container, but it ends those of a removed node.
  await succeed('docker node rm --force host3');
  await succeed('zkd cluster down zk --volumes');
  expect(await succeed('docker secret ls --quiet; docker config ls --quiet; docker service ls --quiet')).toBe('');
});
