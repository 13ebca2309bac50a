/** Users are added and removed on real servers, even while a member cannot start or its host is partitioned. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { readTlsFiles } from '../../src/servers/connection/tls-files.js';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { failureOf } from '../support/failure-of.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { docker, IMAGE, run, succeed, up, useEnsembles, type Cluster } from '../support/scenario.js';

const TIMEOUT = ['--timeout', '4m'];

describe('on one engine', { timeout: 900_000 }, () => {
  const ensembles = useEnsembles();
  let folder: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-users-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
  });
  afterEach(() => ensembles.removeAll());

  async function create(...args: string[]): Promise<Cluster> {
    const name = ensembles.name();
    return (await up(name, '--secure', '--client-port', 'auto', '--heap', '64m', ...args)).cluster;
  }
  const user = ({ name }: Cluster, ...args: string[]): string[] => ['cluster', 'user', ...args, '--cluster', name];
  const add = (cluster: Cluster) =>
    succeed<{ plan: string[] }>(user(cluster, 'add', 'shop', '--out', join(folder, cluster.name), ...TIMEOUT));
  async function connect({ name }: Cluster, address: string) {
    const ca = join(folder, name, 'shop', 'ca.pem');
    const cert = join(folder, name, 'shop', 'user.pem');
    const tls = await readTlsFiles({ ca, cert, key: undefined, passphrases: [], prefix: 'tls' });
    const { servers } = parseConnectString(address);
    return openSession({ servers, tls, sessionTimeoutMs: 40_000, timeoutMs: 30_000 });
  }

  it('a removed user is rejected by a member that could not start during the removal', async () => {
    const cluster = await create();
    const { name, connect: all } = cluster;
    await add(cluster);
    const session = await connect(cluster, all);
    ensembles.defer(() => session.close());
    // Another container takes the member's port.
    const [, , address = ''] = all.split(',');
    const blocker = `${name}-blocker`;
    await docker('stop', '--time', '0', `zkd-${name}-3`);
    ensembles.defer(() => docker('rm', '--force', '--volumes', blocker));
    await docker('run', '--detach', '--name', blocker, '--publish', `${address}:1`, IMAGE, 'sleep', '900');

    expect((await run(user(cluster, 'rm', 'shop', ...TIMEOUT))).exitCode).toBe(2);
    expect(await succeed(user(cluster, 'ls'))).toMatchObject({ removals: [{ pendingMembers: [1, 2] }] });
    await succeed(user(cluster, 'rm', 'shop', '--yes', ...TIMEOUT));
    expect(session.state).not.toBe('connected');
    expect(await succeed(user(cluster, 'ls'))).toEqual({ users: [], removals: [] });

    await docker('rm', '--force', '--volumes', blocker);
    await docker('start', `zkd-${name}-3`);
    await succeed(['cluster', 'wait', name, ...TIMEOUT]);
    expect((await failureOf(connect(cluster, address))).message).toContain('removed or expired');
    expect(await up(name)).toMatchObject({ changed: false });
  });

  it('a server that does not reload is restarted for a new user', async () => {
    const cluster = await create('--size', '1', '--set', 'client.certReload=false');
    await docker('exec', `zkd-${cluster.name}-1`, 'sed', '-i', 's/certReload=false/certReload=true/', '/conf/zoo.cfg');
    expect((await add(cluster)).plan).toContainEqual(expect.stringMatching(/^replace member 1/));
    await (await connect(cluster, cluster.connect)).close();
  });
});

describe('on a swarm', { timeout: 900_000 }, () => {
  const hosts = useSwarmHosts(['host1', 'host2', 'host3']);
  const { succeed: runOnHost, see } = commandsOn(hosts);

  it('a removed user is rejected by a host that was partitioned during the removal', async () => {
    await runOnHost('docker swarm init --advertise-addr 10.0.0.1');
    const token = await runOnHost('docker swarm join-token --quiet worker');
    for (const host of ['host2', 'host3']) await runOnHost(`docker swarm join --token ${token} 10.0.0.1:2377`, host);
    await runOnHost(`zkd cluster up zk --swarm --secure --image ${IMAGE} --heap 64m --yes --timeout 4m`);
    await runOnHost('zkd cluster user add shop --out /run/users --timeout 4m');
    await hosts.plug('host3', false);
    await see('zkd cluster user ls', 'active; unknown on member 3');

    expect((await hosts.run('host1', 'zkd cluster user rm shop')).exitCode).toBe(2);
    expect(await runOnHost('zkd cluster user rm shop --yes --timeout 4m')).toContain(
      'member 3 may still accept user shop',
    );
    expect(await runOnHost('zkd cluster user ls')).toContain('removed; unknown on member 3');

    await hosts.plug('host3', true);
    await see('zkd cluster status zk', 'zk: healthy');
    await see('set -a; . /run/users/shop/zkd.env; zkd znode ls /', 'host3:2181 rejected the client certificate');
    expect(await runOnHost('zkd cluster user ls --output name')).not.toContain('shop');
  });
});
