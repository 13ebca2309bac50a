/** Runbooks on hosts with the real sshd and sudo. The scenarios share one ensemble, which has a separate dataLogDir. */
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { startSshHosts, type SshHost, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
import { damageLogsIn, Ledger, Operator } from '../support/scenarios/outage.js';

const ensembles = useEnsembles();
const LOG_FOLDER = '/home/zookeeper';

let site: SshHosts;
let first: SshHost;
let second: SshHost;
let third: SshHost;
let ledger: Ledger;

const runOn = ({ container }: SshHost, code: string): Promise<string> =>
  docker('exec', '--user=zookeeper', container, 'sh', '-c', code);
const connectOf = (...hosts: SshHost[]): string => hosts.map(({ address }) => `${address}:2181`).join();

function createOperator(execVia: string): Operator {
  const cases = site.hosts.map(({ address, container }) => `${address}) name=${container};;`).join(' ');
  const control = `case %h in ${cases} esac; docker exec --user=zookeeper "$name" zkServer.sh`;
  const env = { STOP_COMMAND: `${control} stop`, START_COMMAND: `${control} start` };
  return new Operator(['--connect', site.connect, '--exec-via', execVia], env);
}

describe('a runbook for hosts', { tags: ['sshd', 'root'] }, () => {
  beforeAll(async () => {
    site = await startSshHosts(ensembles, { config: [`dataLogDir=${LOG_FOLDER}`, 'preAllocSize=64'] });
    [first, second, third] = site.hosts as [SshHost, SshHost, SshHost];
    ledger = new Ledger(site.connect.split(','));
  });

  it('lets the user choose after two emptied members have formed a quorum and accepted a write', async () => {
    const operator = createOperator(site.execViaSudo);
    await ledger.write(connectOf(third));
    await Promise.all(site.hosts.map((host) => host.stopServer()));
    for (const host of [first, second]) {
      await runOn(host, `rm -r ${site.dataFolder}/version-2 ${LOG_FOLDER}/version-2`);
      await host.startServer();
    }
    await succeed(['znode', 'create', '/new', '--connect', connectOf(first, second), '--timeout', '60s']);

    await operator.write(['rescue']);
    expect(await operator.run(1, { env: { STOP_COMMAND: '' } })).toContain('Set STOP_COMMAND');
    expect(await operator.run(12)).toContain(`--choose stopped/${third.address}`);
    await operator.run(0, { args: ['--choose', `stopped/${third.address}`] });
    await ledger.check();
  });

  it('takes the newest writes from a crashed member whose version-2 is a link', async () => {
    const operator = createOperator(site.execVia);
    const lock = await ledger.holdLock();
    await first.stopServer();
    await ledger.write(connectOf(third));
    await Promise.all([second.stopServer(), third.stopServer()]);
    await runOn(second, damageLogsIn(LOG_FOLDER));
    await runOn(third, `cd ${LOG_FOLDER} && mv version-2 other-disk && ln -s other-disk version-2`);
    await first.startServer();

    await operator.write(['rescue']);
    const output = await operator.run();
    await lock.check('ended');
    await ledger.check();
    await runOn(third, `cd ${LOG_FOLDER} && test -L version-2 && ls other-disk.before-*`);
    await execa('sh', ['-ec', output.split('no longer need them:')[1] ?? '']);
    expect(await runOn(third, `ls ${LOG_FOLDER}`)).not.toContain('other-disk.before');
    await ledger.check();
  });

  it('ends without a change if the quorum has returned', async () => {
    const operator = createOperator(site.execVia);
    await Promise.all([first.stopServer(), second.stopServer()]);
    await expect.poll(() => runOn(third, 'zkServer.sh status || true'), { timeout: 60_000 }).not.toContain('Mode:');
    await operator.write(['rescue']);
    await Promise.all([first.startServer(), second.startServer()]);
    await site.waitUntilServing();
    expect(await operator.run()).toContain('No rescue is needed');
  });

  it('restores a backup as root after all disks were lost, with myid and the right owner', async () => {
    const operator = createOperator(site.execViaSudo.replace(' -u zookeeper', ''));
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    await Promise.all(site.hosts.map((host) => host.stopServer()));
    for (const host of site.hosts) await runOn(host, `rm -r ${site.dataFolder}/* ${LOG_FOLDER}/*`);

    await operator.write(['restore', 'night.tar.gz']);
    await operator.run();
    await ledger.check();
    expect(await runOn(first, `find ${site.dataFolder} ${LOG_FOLDER} ! -user zookeeper`)).toBe('');
  });

  it('does not replace the files of servers that have run since an interruption', async () => {
    const operator = createOperator(site.execVia);
    await ledger.write();
    await operator.write(['rescue', '--from-member', '1']);
    await operator.run('SIGKILL', { killAt: '== 5.' });
    await Promise.all(site.hosts.map((host) => host.startServer()));
    await site.waitUntilServing();
    await ledger.write();
    expect(await operator.run(1)).toContain('has not loaded the prepared data');
    await Promise.all(site.hosts.map((host) => host.stopServer()));
    expect(await operator.run(1)).toContain('may have new writes');
    await Promise.all(site.hosts.map((host) => host.startServer()));
    await site.waitUntilServing();
    await ledger.check();
  });
});
