/** Hosts whose server.N lines differ. The scenarios share one ensemble. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { Report } from '../../src/operations/doctor/report.js';
import { startSshHosts, type SshHost, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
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
