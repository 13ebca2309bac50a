/** Servers with wrong server.N lines. The scenarios on hosts share one ensemble. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { Report } from '../../src/operations/doctor/report.js';
import { officialService } from '../support/machines/compose-project.js';
import { startSshHosts, type SshHost, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
import { ComposeUser } from '../support/scenarios/compose-user.js';
import { Operator } from '../support/scenarios/outage.js';

const ensembles = useEnsembles();

let site: SshHosts;
let first: SshHost;
let second: SshHost;
let third: SshHost;
let target: string[];

const setHost = ({ container }: SshHost, id: number, host: string): Promise<string> =>
  docker('exec', '--user=zookeeper', container, 'sed', '-Ei', `s/^(server.${id}=)[^:]*/\\1${host}/`, '/conf/zoo.cfg');

/** Starts the first two servers before the third, which then follows. */
async function restart(): Promise<void> {
  await Promise.all(site.hosts.map((host) => host.stopServer()));
  await Promise.all([first.startServer(), second.startServer()]);
  const readStatus = (): Promise<string> =>
    docker('exec', '--user=zookeeper', first.container, 'zkServer.sh', 'status');
  await expect.poll(readStatus, { timeout: 90_000 }).toContain('Mode:');
  await third.startServer();
  await site.waitUntilServing();
}

const diagnose = (): Promise<Report<string>> => succeed(['doctor', ...target]);

describe('the member lists of hosts', { tags: ['sshd', 'root'] }, () => {
  beforeAll(async () => {
    site = await startSshHosts(ensembles, { config: ['preAllocSize=64'] });
    [first, second, third] = site.hosts as [SshHost, SshHost, SshHost];
    target = ['--connect', site.connect, '--exec-via', site.execVia, '--timeout', '60s'];
  });

  it('are reported if only a replacement knows its new address', async () => {
    const oldAddress = third.address.replace(/\d+$/, '99');
    for (const host of [first, second]) await setHost(host, 3, oldAddress);
    await restart();
    const fix = `In /conf/zoo.cfg on ${first.address}:2181, ${second.address}:2181, change the address of server.3 to ${third.address}:2888:3888`;
    const { conclusion } = await diagnose();
    expect(conclusion.state).toBe('degraded');
    expect(conclusion.causes.join()).toContain(oldAddress);
    expect(conclusion.nextSteps.join()).toContain(fix);
    for (const command of ['status', 'wait']) await succeed(['cluster', command, ...target]);

    // A rescue does not accept an empty tree as its source.
    await succeed(['znode', 'create', '/app', '--connect', site.connect]);
    const operator = new Operator(['--connect', site.connect, '--exec-via', site.execVia]);
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    for (const recovery of [
      ['rescue', '--from-member', '1'],
      ['restore', 'night.tar.gz'],
    ])
      expect((await operator.zkd([...recovery, '--runbook', `${recovery[0]}.sh`])).stderr).toContain(fix);
  });

  it('agree after the correction, also with a wildcard and another name of the machine', async () => {
    await setHost(first, 3, third.address);
    await setHost(second, 3, third.container);
    await setHost(second, 2, '0.0.0.0');
    await restart();
    expect((await diagnose()).checks.find(({ id }) => id === 'settings')).toMatchObject({ status: 'pass' });
  });
});

describe('a member list that was copied with its 0.0.0.0', { tags: ['compose'], timeout: 600_000 }, () => {
  const defineServer = (id: number, firstHost: string) => {
    const lines = [firstHost, 'zk2', 'zk3'].map((host, index) => `server.${index + 1}=${host}:2888:3888;2181`);
    return officialService({ ZOO_MY_ID: `${id}`, ZOO_SERVERS: lines.join(' ') });
  };

  it('is named as the cause, and its correction lets the first member join', async () => {
    const services = Object.fromEntries([1, 2, 3].map((id) => [`zk${id}`, defineServer(id, '0.0.0.0')]));
    const user = await ComposeUser.create(ensembles.name(), { services });
    await user.compose('up --detach');
    await expect.poll(() => user.compose('logs zk2'), { timeout: 120_000 }).toContain('with our own ID');
    await user.zkd('znode create /app kept');

    // The check "log" fails if the first member has dialled the others before their start.
    const report = await user.askDoctor([0, 10]);
    expect(report.conclusion.causes).toEqual([expect.stringContaining('server.1 is 0.0.0.0 in the member list')]);
    expect(JSON.stringify(report)).not.toContain('same id');
    const step = report.conclusion.nextSteps.find((text) => text.startsWith('In ZOO_SERVERS'));
    expect(step).toContain('replace 0.0.0.0 in server.1 with zk1. Make the change for the services zk2 and zk3');
    for (const id of [2, 3]) {
      user.file.services[`zk${id}`] = defineServer(id, 'zk1');
      await user.follow(step?.replace(/zk2$/, `zk${id}`));
      const readStatus = () => user.compose(`exec -T zk${id} zkServer.sh status`);
      await expect.poll(readStatus, { timeout: 120_000, interval: 2000 }).toContain('Mode:');
    }
    await user.zkd('cluster wait');
    expect((await user.askDoctor()).conclusion.summary).toContain('3 of 3 servers are serving');
    expect(await user.zkd('znode get /app')).toContain('kept');
  });
});
