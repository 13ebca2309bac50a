/** A neighbour that routes through the engine's host must not reach the ports that are published on 127.0.0.1. */
// @module-tag root
// @module-tag bridge
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { docker, IMAGE, succeed, up, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();
/** The addresses are in a range that is reserved for tests. */
const HOST = '198.18.41.1';
const NEIGHBOUR = '198.18.41.2';
const OPEN_PORT = ': <>"/dev/tcp/$0/$1"';
const CONNECT = ['timeout', '3', 'bash', '-c', OPEN_PORT];
let namespace: string;

const ip = (line: string): Promise<unknown> => execa('ip', line.split(' '));

beforeAll(async () => {
  namespace = ensembles.name();
  const link = `zkdlan${process.pid}`;
  await ip(`netns add ${namespace}`);
  ensembles.defer(() => ip(`netns delete ${namespace}`));
  await ip(`link add ${link} type veth peer name eth0 netns ${namespace}`);
  await ip(`address add ${HOST}/30 dev ${link}`);
  await ip(`link set ${link} up`);
  await ip(`-n ${namespace} address add ${NEIGHBOUR}/30 dev eth0`);
  await ip(`-n ${namespace} link set eth0 up`);
  await ip(`-n ${namespace} route add default via ${HOST}`);
});

async function isReachedByNeighbour(host: string, port: string): Promise<boolean> {
  const { exitCode } = await execa('ip', ['netns', 'exec', namespace, ...CONNECT, host, port], { reject: false });
  return exitCode === 0;
}

async function expectOnlyLocalClients(name: string, network: string): Promise<void> {
  const member = `zkd-${name}-1`;
  const address = await docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', member);
  const bindings = [...(await docker('port', member)).matchAll(/^(\d+)\/tcp -> 127\.0\.0\.1:(\d+)$/gm)];
  expect(bindings).not.toEqual([]);
  for (const [, port = '', hostPort = ''] of bindings) {
    await execa('bash', ['-c', OPEN_PORT, '127.0.0.1', hostPort]);
    await docker('run', '--rm', '--network', network, IMAGE, ...CONNECT, member, port);
    expect(await isReachedByNeighbour(address.trim(), port), `port ${port}`).toBe(false);
  }
}

it('a neighbour reaches a member only while it is published on an address of their network', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, '--size', '1', '--bind', HOST);
  const [, port = ''] = cluster.connect.split(':');
  expect(await isReachedByNeighbour(HOST, port)).toBe(true);

  await succeed(['cluster', 'up', name, '--bind', '127.0.0.1', '--admin-port', String(await freePort()), '--yes']);
  await expectOnlyLocalClients(name, `zkd-${name}`);
});

it("a neighbour does not reach a new member on the user's network", async () => {
  const name = ensembles.name();
  const network = `${name}-own`;
  await docker('network', 'create', network);
  try {
    await up(name, '--size', '1', '--network', network);
    await expectOnlyLocalClients(name, network);
  } finally {
    await ensembles.removeAll();
    await execa('docker', ['network', 'rm', network], { reject: false });
  }
});
