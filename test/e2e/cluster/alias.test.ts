/**
 * An ensemble as a compose user runs it: with an alias and a custom image. test/soak/alias.test.ts covers
 * conversions, resizing and Curator on the host.
 */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { queryServer } from '../../../src/zookeeper/index.js';
import { KAZOO, ZK_CLI } from '../../support/clients/external-clients.js';
import { COMPOSE } from '../../support/machines/machine.js';
import { buildOwnImage } from '../../support/own-image.js';
import { listResources, docker, IMAGE, succeed, up, useEnsembles, type Cluster } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const name = ensembles.name();
const PROJECT = fileURLToPath(new URL('../../../docs/examples/compose/compose.yaml', import.meta.url));
const JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_shop="example"; };';
let cluster: Cluster;

beforeAll(async () => {
  const image = await buildOwnImage(ensembles, { 'auth/jaas.conf': JAAS });
  const settings = ['--size', '1', '--client-port', 'auto', '--heap', '64m', '--alias', 'zookeeper', '--image', image];
  ({ cluster } = await up(name, ...settings, '--java-options=-Djava.security.auth.login.config=/conf/auth/jaas.conf'));
});

describe('an ensemble with an alias', () => {
  it('serves a compose project at zookeeper:2181, which can still be taken down', { tags: ['compose'] }, async () => {
    const project = ['--file', PROJECT, '--project-name', `${name}-shop`];
    const compose = (...args: string[]) =>
      execa(COMPOSE, [...project, ...args], { env: { ZKD_CLUSTER: name, APP_IMAGE: IMAGE }, all: true });
    ensembles.defer(() => compose('down', '--volumes'));
    await compose('up', '--detach');
    const read = async () => (await zkd(['znode', 'get', '/hello', '--cluster', name])).stdout;
    await expect.poll(read, { timeout: 60_000, interval: 300 }).toBe('compose');
    expect((await compose('down', '--volumes')).all).not.toMatch(/in use|active endpoints/);
    expect(await docker('network', 'ls', '--quiet', '--filter', `name=${name}-shop`)).toBe('');
    expect((await listResources(name)).networks).toEqual([`zkd-${name}`]);
  });

  it('answers zkCli.sh in a member without further arguments, whatever its published port is', async () => {
    expect(cluster.connect).not.toContain(':2181');
    expect(await docker('exec', `zkd-${name}-1`, ...ZK_CLI, 'ls', '/')).toMatch(/^\[.*zookeeper\]$/m);
  });
});

describe('a new member', () => {
  it('answers ruok and stat', async () => {
    const address = { host: '127.0.0.1', port: Number(cluster.connect.split(':')[1]) };
    expect(await queryServer(address, 'ruok', { timeoutMs: 20_000 })).toBe('imok');
    expect(await queryServer(address, 'stat', { timeoutMs: 20_000 })).toContain('Mode: standalone');
  });

  it('reports its version to kazoo', { tags: ['kazoo'] }, async () => {
    const program = `from kazoo.client import KazooClient
client = KazooClient("${cluster.connect}")
client.start()
print(*client.server_version(), sep=".")`;
    const { stdout } = await execa('python3', ['-c', program], { env: { PYTHONPATH: KAZOO } });
    expect(stdout).toBe(cluster.members[0]?.version);
  });

  it('uses the JAAS file of its image', async () => {
    expect(await docker('logs', `zkd-${name}-1`)).toContain('Server successfully logged in');
    expect(await docker('ps', '--all', '--quiet', '--filter', `name=zkd-${name}.image`)).toBe('');
  });
});

it('cluster inspect prints a file that cluster up accepts without a change', async () => {
  const { stdout } = await zkd(['cluster', 'inspect', name]);
  expect(stdout).toContain('alias: zookeeper\n');
  expect(await succeed(['cluster', 'up', '--file', '-'], { input: stdout })).toMatchObject({ changed: false });
});
