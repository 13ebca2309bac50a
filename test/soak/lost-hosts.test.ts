/** Follows "Replace a lost host or node" of the manual on hosts with sshd. The scenarios share one ensemble. */
import { readdirSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Conclusion } from '../../src/operations/doctor/index.js';
import { sendFourLetterWord } from '../../src/zookeeper/index.js';
import { startSshHosts, type SshHost, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, useEnsembles } from '../support/scenario.js';
import { Ledger, Operator, REPEATED_RUNBOOK } from '../support/scenarios/outage.js';
import { resultOf, startZkd, type ZkdResult } from '../support/zkd.js';

type Members = readonly [SshHost, SshHost, SshHost];

const ensembles = useEnsembles();
const ledger = new Ledger([]);
let site: SshHosts;
let members: Members;

const addressOf = ({ address }: SshHost): string => `${address}:2181`;
const targetOf = (execVia = site.execViaSudo): string[] => [
  '--connect',
  ledger.addresses.join(),
  '--exec-via',
  execVia,
];
const run = async (...args: string[]): Promise<ZkdResult> => resultOf(await startZkd(args));
const destroy = ({ container }: SshHost): Promise<string> => docker('rm', '--force', '--volumes', container);
const readStatus = ({ address }: SshHost): Promise<string> =>
  sendFourLetterWord({ host: address, port: 2181 }, 'srvr', { timeoutMs: 5000 }).catch(String);

async function install(hosts: Members): Promise<void> {
  await site.configure(hosts);
  members = hosts;
  ledger.addresses = hosts.map(addressOf);
}

async function diagnose(execVia?: string): Promise<Conclusion<string>> {
  const { stdout } = await run('doctor', ...targetOf(execVia), '--json');
  return (JSON.parse(stdout) as { conclusion: Conclusion<string> }).conclusion;
}

function createOperator(): Operator {
  const cases = members.map(({ address, container }) => `${address}) name=${container};;`).join(' ');
  const control = `case %h in ${cases} esac; docker exec --user=zookeeper "$name" zkServer.sh`;
  return new Operator(targetOf(), { STOP_COMMAND: `${control} stop`, START_COMMAND: `${control} start` });
}

async function startAlone(host: SshHost): Promise<void> {
  await host.startServer();
  await expect.poll(() => readStatus(host), { timeout: 60_000 }).toContain('no quorum');
}

async function restartLeaderLast(hosts: readonly SshHost[]): Promise<void> {
  const statuses = await Promise.all(hosts.map(readStatus));
  const leaders = hosts.filter((_, index) => statuses[index]?.includes('Mode: leader'));
  for (const host of [...hosts.filter((each) => !leaders.includes(each)), ...leaders]) {
    await host.stopServer();
    await host.startServer();
    await createOperator().zkd(['wait']);
    await ledger.write();
  }
}

describe('an ensemble on hosts', { tags: ['sshd', 'root'], ...REPEATED_RUNBOOK }, () => {
  beforeAll(async () => {
    site = await startSshHosts(ensembles, { config: ['preAllocSize=64'] });
    await install(site.hosts as Members);
    await ledger.write();
  });

  it('has no unreachable host if a process is stopped, even with a wrong --exec-via', async () => {
    const [first] = members;
    await first.stopServer();
    expect((await diagnose()).causes.join()).toContain('its process is not running');
    const { causes, evidence } = await diagnose(site.execVia.replace('%h', 'nobody@%h'));
    expect([...causes, ...evidence].join()).toContain('--exec-via failed');
    await first.startServer();
    await site.waitUntilServing(members);
  });

  it('starts servers whose logs end with failed connections, once their user can write its files', async () => {
    const [first, ...others] = members;
    for (const host of others) await host.stopServer();
    await expect.poll(() => readStatus(first), { timeout: 60_000 }).toContain('no quorum');
    await first.stopServer();
    expect(await diagnose()).toMatchObject({ causes: [expect.stringMatching(/is not running$/)], evidence: [] });

    const runAsRoot = (script: string): Promise<string> =>
      docker('exec', '--user=0', first.container, 'sh', '-c', script);
    await runAsRoot(`chown -R root:root ${site.dataFolder}/version-2`);
    const { causes, nextSteps } = await diagnose();
    expect(causes.join()).toContain('its user zookeeper cannot read and write');
    await runAsRoot(/chown .*/.exec(nextSteps.join('\n'))?.[0] ?? 'false');
    for (const host of members) await host.startServer();
    await site.waitUntilServing(members);
    await ledger.check();
  });

  it('keeps the later writes of two silent hosts that return', async () => {
    const [first, second, third] = members;
    await first.stopServer();
    await ledger.write(addressOf(third));
    await docker('pause', second.container, third.container);
    try {
      await startAlone(first);
      expect((await diagnose()).causes).toEqual([`the hosts ${second.address} and ${third.address} cannot be reached`]);
      const rescue = await run('cluster', 'rescue', ...targetOf(), '--runbook', createOperator().runbook);
      expect(rescue.exitCode).toBe(12);
      expect(rescue.stderr).toContain('its host cannot be reached');
    } finally {
      await docker('unpause', second.container, third.container);
    }
    await createOperator().zkd(['wait']);
    await ledger.check();
  });

  it('loses no write while one host is replaced at a new address', async () => {
    const [first, second, third] = members;
    const replacement = await site.addHost();
    await destroy(first);
    await ledger.write(addressOf(third));
    const { state, causes, nextSteps } = await diagnose();
    expect({ state, causes }).toEqual({ state: 'degraded', causes: [`the host ${first.address} cannot be reached`] });
    expect(nextSteps.join()).toMatch(/myid 1 .*server\.1 /);

    await install([replacement, second, third]);
    await replacement.startServer();
    await site.waitUntilServing(members);
    await restartLeaderLast([second, third]);
    await ledger.check();
  });

  it('continues from a survivor that lags after two hosts are replaced', async () => {
    const [first, second, third] = members;
    const replaced: Members = [first, await site.addHost(), await site.addHost()];
    await ledger.write(addressOf(first));
    await first.stopServer();
    const lateWrites = new Ledger([addressOf(first)]);
    await lateWrites.write(addressOf(third));
    await Promise.all([second, third].map(destroy));
    await startAlone(first);

    const { nextSteps } = await diagnose();
    expect(nextSteps.join('\n')).toMatch(/cluster backup.*\nDo not start empty.*\n.*last writes.*cluster rescue/);
    const saver = createOperator();
    await saver.runInShell([
      `cd "${saver.folder.replace('$', '\\$')}"`,
      /zkd cluster backup.*/.exec(nextSteps[0] ?? '')?.[0] ?? 'false',
    ]);
    expect(readdirSync(saver.folder).join()).toContain('.tar.gz');

    await install(replaced);
    const advice = (await diagnose()).nextSteps.join('\n');
    expect(advice).toContain('cluster rescue');
    expect(advice).not.toMatch(/start the server/i);
    const operator = createOperator();
    await operator.write(['rescue']);
    await operator.run();
    await ledger.check();
    await expect(lateWrites.check()).rejects.toMatchObject({ code: 'not-found' });
  });
});
