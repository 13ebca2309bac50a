/** An ensemble on a swarm whose hosts fail, and hosts that cannot take a member. */
import { beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import { IMAGE_3_8 } from '../support/images.js';
import { useSwarmHosts } from '../support/machines/swarm-hosts.js';

const NAMES = ['host1', 'host2', 'host3', 'host4'];
const hosts = useSwarmHosts(NAMES);

/** Creates a swarm of three managers and one worker, host4. */
beforeAll(async () => {
  const { all } = await hosts.run(
    'host1',
    'docker swarm init --advertise-addr 10.0.0.1 && docker swarm join-token manager',
  );
  const [worker = '', manager = worker] = [...new Set(all.match(/SWMTKN\S+/g) ?? [])];
  const join = (host: string, token: string) => hosts.run(host, `docker swarm join --token ${token} 10.0.0.1:2377`);
  await join('host2', manager);
  await join('host3', manager);
  await join('host4', worker);
});

const succeed = async (host: string, command: string): Promise<string> => {
  const { exitCode, all } = await hosts.run(host, command);
  expect(exitCode, `${command}\n${all}`).toBe(0);
  return all;
};

/** Waits until the status of the ensemble, as shown on a host, contains the text. */
async function waitForStatus(host: string, expected: string): Promise<void> {
  let last = '';
  const poll = async (): Promise<true | undefined> => {
    last = (await hosts.run(host, 'zkd cluster status zk')).all;
    return last.includes(expected) || undefined;
  };
  expect(await retryUntil(poll, { timeoutMs: 120_000, intervalMs: 500 }), `${expected}\n${last}`).toBe(true);
}

/**
 * Waits until a host has fully recovered. Its member may serve before the host is a manager again, and before the swarm
 * replaces the old container.
 */
async function waitForRecovery(host: string): Promise<void> {
  const tasks = "docker node ps --filter desired-state=running --format '{{.CurrentState}}'";
  const read = async (): Promise<string> => (await hosts.run(host, tasks)).all;
  await expect.poll(read, { timeout: 120_000, interval: 500 }).toMatch(/^Running/);
  await waitForStatus(host, 'zk: healthy');
}

const leaderOf = async (host: string): Promise<string> => {
  const { cluster } = JSON.parse(await succeed(host, 'zkd cluster status zk --json 2>/dev/null')) as {
    cluster: { leader: number; members: { id: number; internalAddress: string }[] };
  };
  return cluster.members.find(({ id }) => id === cluster.leader)?.internalAddress.split(':')[0] ?? '';
};

it('concurrent ups on two managers create one ensemble', async () => {
  const up = (host: string) => hosts.run(host, 'zkd cluster up zk --swarm --yes');
  const results = await Promise.all([up('host1'), up('host2')]);
  for (const { exitCode, all } of results) expect([0, 4], all).toContain(exitCode);
  await succeed('host2', 'zkd cluster up zk');
  await waitForStatus('host1', 'zk: healthy');
  expect((await succeed('host1', 'docker service ls --quiet')).trim().split('\n')).toHaveLength(3);
  await succeed('host1', 'zkd znode create /kept before --cluster zk');
});

describe('an ensemble that cannot be created leaves nothing behind, and the error names the host', () => {
  const expectRefused = async (command: string, host: string, expected: RegExp): Promise<void> => {
    const { exitCode, all } = await hosts.run(host, command);
    expect(exitCode, all).not.toBe(0);
    expect(all).toMatch(expected);
    expect(await succeed('host1', 'zkd cluster ls')).not.toContain('other');
  };

  it('because a port is taken', async () => {
    const listen = `nohup ${process.execPath} -e "require('net').createServer().listen(2190)" >/dev/null 2>&1 </dev/null &`;
    await hosts.run('host2', listen);
    await expectRefused(
      'zkd cluster up other --swarm --yes --client-port 2190',
      'host1',
      /on host2: port 0.0.0.0:2190 is already in use/,
    );
  });

  it('because an image is missing', async () => {
    await hosts.load('host1', IMAGE_3_8);
    const command = `zkd cluster up other --swarm --yes --image ${IMAGE_3_8}`;
    await expectRefused(command, 'host1', /on host[234]: No such image/);
  });

  it('because the engine is a worker', async () => {
    await expectRefused('zkd cluster up other --swarm --yes', 'host4', /not a swarm manager/);
  });
});

describe('a host', () => {
  it('that is drained has its member back when it is active again', async () => {
    await succeed('host1', 'docker node update --availability drain host3');
    await waitForStatus('host1', 'its host host3 is drained');
    await succeed('host1', 'docker node update --availability active host3');
    await waitForStatus('host1', 'zk: healthy');
  });

  it('that is partitioned comes back with its member', async () => {
    await hosts.plug('host3', false);
    await waitForStatus('host1', 'its host host3 is down');
    await hosts.plug('host3', true);
    await waitForRecovery('host3');
  });

  // test/bench/swarm.js measures how long the outage lasts.
  it('that runs the leader and loses power does not stop the others, and comes back with its data', async () => {
    const lost = await leaderOf('host1');
    const [first = '', second = ''] = ['host1', 'host2', 'host3'].filter((host) => host !== lost);
    await hosts.cutPower(lost);
    await succeed(first, `zkd znode set /kept after --connect ${first}:2181,${second}:2181 --timeout 60s`);
    await waitForStatus(second, `its host ${lost} is down`);
    await hosts.start(lost);
    await waitForRecovery(lost);
    expect(await succeed(lost, `zkd znode get /kept --connect ${lost}:2181`)).toContain('after');
  });

  it('that does not have the data of a member does not start it', async () => {
    const node = (host: string) => `$(docker node inspect --format '{{.ID}}' ${host})`;
    const move = (from: string, to: string): string =>
      `docker service update --detach --constraint-rm node.id==${node(from)} --constraint-add node.id==${node(to)} zkd-zk-1`;
    await succeed('host2', move('host1', 'host4'));
    await waitForStatus('host2', 'not on this host');
    await succeed('host2', move('host4', 'host1'));
    await waitForStatus('host2', 'zk: healthy');
  });
});
