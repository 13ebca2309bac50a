/** Covers what differs between the hosts of a swarm: logins, images, addresses, power loss and locking. */
import { beforeAll, expect, it } from 'vitest';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { IMAGE } from '../support/scenario.js';

const hosts = useSwarmHosts(['host1', 'host2']);
const { succeed, see } = commandsOn(hosts);
const detached = (command: string): string => `setsid ${command} >>background.log 2>&1 </dev/null &`;

const PRIVATE = '127.0.0.1:5000/zookeeper:3.9';
/** A registry that serves only a manifest, because the hosts already have the layers. */
const REGISTRY = `
const mediaType = "application/vnd.docker.distribution.manifest.v2+json";
const config = { mediaType: "application/vnd.docker.container.image.v1+json", size: 1, digest: process.argv[1] };
http.createServer((request, answer) => {
  if (request.headers.authorization !== "Basic " + btoa("team:example")) answer.writeHead(401, { "www-authenticate": "Basic realm=test" }).end();
  else answer.setHeader("content-type", mediaType).end(JSON.stringify({ schemaVersion: 2, mediaType, config, layers: [] }));
}).listen(5000, "127.0.0.1")`;
const serveRegistry = (host: string) =>
  succeed(detached(`node -e '${REGISTRY}' $(docker image inspect -f '{{.Id}}' ${IMAGE})`), host);
const UP = `zkd cluster up zk --swarm --yes --size 2 --heap 64m --image ${PRIVATE} --pull missing`;
const IMAGE_OF_SECOND = "docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' zkd-zk-2";

beforeAll(async () => {
  await succeed('docker swarm init --advertise-addr 10.0.0.1');
  await succeed(
    `docker swarm join --token ${await succeed('docker swarm join-token --quiet worker')} 10.0.0.1:2377`,
    'host2',
  );
});

it('down --volumes exits with 9 while a host that has lost the image keeps its data', async () => {
  const findData = () => succeed("find $(docker info -f '{{.DockerRootDir}}')/volumes -name myid", 'host2');
  await succeed(`zkd cluster up kept --swarm --yes --size 2 --heap 64m --image ${IMAGE} && zkd cluster down kept`);
  await see(`docker image rm --force $(docker image inspect -f '{{.Id}}' ${IMAGE})`, 'Deleted', 'host2');
  expect(await hosts.run('host1', 'zkd cluster down kept --volumes')).toMatchObject({
    exitCode: 9,
    all: expect.stringContaining('data on host host2') as string,
  });
  expect(await findData()).not.toBe('');
  await hosts.load('host2', IMAGE);
  await succeed('zkd cluster down kept --volumes');
  expect(await findData()).toBe('');
});

it('a host uses an image that was loaded by hand, or pulls it with the login of the user', async () => {
  await serveRegistry('host1');
  await see('echo example | docker login -u team --password-stdin 127.0.0.1:5000', 'Succeeded');
  expect(await succeed(`${UP} && ${IMAGE_OF_SECOND}`)).toMatch(/^sha256:/m);
  await succeed('zkd cluster down zk --volumes');
  expect(await succeed("find $(docker info -f '{{.DockerRootDir}}')/volumes -name myid", 'host2')).toBe('');
  await serveRegistry('host2');
  expect(await succeed(`${UP} && ${IMAGE_OF_SECOND}`)).toContain('5000/zookeeper@sha256:');
  await succeed('zkd cluster up zk --size 1 --yes');
});

it("a container on a bridge is registered with its host's address, and a request to it fails when the host dies", async () => {
  await succeed(`docker run -d -l zkd.service=api -l zkd.port=80 -p 9000:80 --entrypoint nc ${IMAGE} -dlk 80`, 'host2');
  await succeed('zkd containers agent --explicit --once --connect host1:2181', 'host2');
  expect(await succeed('zkd containers resolve api')).toBe('10.0.0.2:9000');
  await hosts.load('host1', 'zkd/haproxy:2.6');
  await succeed('zkd lb up api --publish 8080 --image zkd/haproxy:2.6');
  const request = succeed(
    `node -e 'fetch("http://127.0.0.1:8080/waits", { method: "POST", signal: AbortSignal.timeout(60000) }).then(({ status }) => console.log(status))'`,
  );
  await see('docker logs $(docker ps -qf label=zkd.service)', 'POST /waits', 'host2');
  await hosts.cutPower('host2');
  expect(await request).toMatch(/^50[24]$/);
});

it('a locked swarm does not affect local ensembles, and the agent starts the balancer after the unlock', async () => {
  const [key] = /SWMKEY\S+/.exec(await succeed('docker swarm update --autolock && sync')) ?? [];
  await hosts.cutPower('host1');
  await hosts.start('host1');
  await succeed(
    `zkd cluster up local --size 1 --client-port 3181 --image ${IMAGE} && zkd cluster down local --volumes`,
  );
  expect(await hosts.run('host1', 'zkd cluster up zk')).toMatchObject({
    exitCode: 12,
    all: expect.stringContaining('docker swarm unlock') as string,
  });
  const balancer = "docker inspect -f '{{.State.Status}} {{.State.Error}}' $(docker ps -aqf label=zkd.role=balancer)";
  expect(await succeed(balancer)).toMatch(/^exited .*network/);
  await succeed(`echo ${key} | docker swarm unlock`);
  await see('zkd cluster status zk', 'zk: healthy');
  await succeed(detached('zkd containers agent --explicit --cluster zk'));
  await see(balancer, 'running');
});
