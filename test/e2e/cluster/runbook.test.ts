/** Runbooks for plain containers. test/soak/runbook-*.test.ts run them on Kubernetes and on hosts. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { stageAll } from '../../support/git.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import { damageLogsIn, Ledger, Operator, REPEATED_RUNBOOK } from '../../support/scenarios/outage.js';
import { runPlainServers } from '../../support/scenarios/plain-servers.js';

const ensembles = useEnsembles();
const VERSION_FOLDERS = ['/data/version-2', '/datalog/version-2'];
const SETTINGS = ['ZOO_CFG_EXTRA=preAllocSize=64', 'ZOO_ADMINSERVER_ENABLED=false', 'ZOO_SYNC_LIMIT=10'].map(
  (setting) => `--env=${setting}`,
);

async function startServers(count: number, ...options: string[]) {
  const { containers, addresses, connect } = await runPlainServers(ensembles, count, ...SETTINGS, ...options);
  const ledger = new Ledger(addresses);
  await ledger.write(addresses.at(-1));
  return { containers, ledger, operator: new Operator(['--connect', connect]) };
}

async function waitForElection(container: readonly string[]): Promise<void> {
  const readStatus = () => docker('exec', ...container, 'sh', '-c', 'echo srvr | nc -N 127.0.0.1 2181 || true');
  await expect.poll(readStatus, { timeout: 60_000, interval: 500 }).toContain('not currently serving');
}

describe('a runbook for containers', () => {
  it(
    'rescues two damaged members despite a deleted log and a kill, and keeps later writes if it runs again',
    REPEATED_RUNBOOK,
    async () => {
      const { containers, ledger, operator } = await startServers(3);
      const lock = await ledger.holdLock();
      const damaged = containers.slice(0, 2);
      for (const container of damaged) await docker('exec', container, 'sh', '-c', damageLogsIn('/datalog'));
      await docker('kill', ...damaged);

      const survivor = containers.slice(2);
      await waitForElection(survivor);
      await docker('exec', ...survivor, 'sh', '-c', 'rm "$(ls -t /datalog/version-2/log.* | head -n 1)"');
      const { stderr } = await operator.write(['rescue'], 12);
      await docker('exec', '--user=zookeeper', ...survivor, 'sh', '-c', /mkdir .*/.exec(stderr)?.[0] ?? 'false');

      await operator.write(['rescue']);
      await operator.run('SIGKILL', { killAt: 'Installed ' });
      const output = await operator.run(0, { answers: '' });
      const copies = join(operator.folder, /zkd-recovery-\w+/.exec(output)?.[0] ?? '', 'stopped');
      expect(containers.map((name) => Number(readFileSync(join(copies, name, 'data/myid'), 'utf8')))).toEqual([
        1, 2, 3,
      ]);
      expect(await stageAll(operator.folder)).toEqual([basename(operator.runbook)]);
      await lock.check('ended');
      await ledger.write();
      expect(await operator.run(0, { answers: '' })).toContain('This run has changed nothing');
      await ledger.check();
      for (const container of containers)
        await docker('exec', container, 'sh', '-c', 'ls /datalog/version-2.before-*/log.*');
      await operator.write(['rescue'], 10);
    },
  );

  it('asks for the name of a protected remote, notices its change, and never uses a shell in the container', async () => {
    const { containers, ledger, operator: direct } = await startServers(1);
    const env = { XDG_CONFIG_HOME: direct.folder };
    const connect = ['--connect', ledger.addresses.join()];
    const viaContainer = new Operator([...connect, '--exec-via', `docker exec -i ${containers[0]}`]);
    expect((await viaContainer.write(['rescue', '--from-member', '1'], 12)).stderr).toContain('ends when the server');

    const operator = new Operator(['--cluster', 'prod'], env);
    const addRemote = (...flags: string[]) => succeed(['remote', 'add', 'prod', ...flags, '--protect'], { env });
    await addRemote(...connect);
    await succeed(['znode', 'create', '/solr/live_nodes', '--parents', ...connect]);
    await direct.zkd(['backup', join(operator.folder, 'night.tar.gz'), '--no-verify']);
    await succeed(['znode', 'create', '/solr/collections/later', '--parents', ...connect]);
    const { stderr } = await operator.write(['restore', 'night.tar.gz']);
    expect(stderr).toContain('Stop all Solr nodes first');
    expect(stderr).not.toContain('Kafka');
    expect(await operator.run(1)).toContain('The answer was not "prod"');
    expect(await operator.run(1, { answers: 'prod\nno\n' })).toContain('collection "later" in /solr');
    expect(await operator.run(0, { args: ['--cancel'] })).toContain('serving as before the stop: 1');
    await ledger.check();

    await succeed(['remote', 'rm', 'prod'], { env });
    await addRemote('--connect', '127.0.0.1:1');
    expect(await operator.run(1, { answers: 'prod\nprod\n' })).toMatch(/has changed .* "connect"/);
  });

  itInSoak('is written for a shell in a container only if that outlives the server', async () => {
    const commands = {
      'timeout 1d zkServer.sh start-foreground': 12,
      'zkServer.sh start-foreground; exit': 12,
      'zkServer.sh start; exec tail -f /dev/null': 0,
    };
    for (const [command, exitCode] of Object.entries(commands)) {
      const name = ensembles.name();
      const connect = ['--connect', `127.0.0.1:${await freePort()}`];
      ensembles.defer(() => docker('rm', '--force', '--volumes', name));
      const options = ['--detach', '--init', `--name=${name}`, `--publish=${connect[1]}:2181`, ...SETTINGS];
      await docker('run', ...options, IMAGE, 'bash', '-c', command);
      await succeed(['cluster', 'wait', ...connect, '--timeout=100s']);
      const operator = new Operator([...connect, '--exec-via', `docker exec -i ${name}`]);
      await operator.write(['rescue', '--from-member', '1'], exitCode);
    }
  });

  itInSoak('restores a single server, can go back, and does not stop one whose files have gone since', async () => {
    const { containers, ledger, operator } = await startServers(1);
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    await ledger.write();
    await operator.write(['restore', 'night.tar.gz']);
    const output = await operator.run();
    expect(output).toMatch(/^loss: .* which the chosen data does not have/m);
    await expect(ledger.check()).rejects.toMatchObject({ code: 'not-found' });

    await operator.write(['restore', '--from-dir', `${/zkd-recovery-\w+/.exec(output)?.[0]}/stopped/${containers[0]}`]);
    await operator.run();
    await ledger.check();

    await operator.write(['restore', 'night.tar.gz']);
    await docker('exec', ...containers, 'sh', '-c', 'rm /data/version-2/* /datalog/version-2/*');
    expect(await operator.run(12)).toContain('only in its memory');
    await ledger.check();
  });

  itInSoak('uses the copy of an earlier run if the server has lost its files since', async () => {
    const { containers, ledger, operator } = await startServers(1);
    await docker('kill', ...containers);
    await operator.write(['rescue']);
    await operator.run(1, { answers: 'yes\nno\n' });
    await docker('run', '--rm', '--volumes-from', ...containers, '--entrypoint=rm', IMAGE, '-r', ...VERSION_FOLDERS);
    await operator.run();
    await ledger.check();
  });

  itInSoak('does not stop a server without a quorum that has loaded its logs and then lost them', async () => {
    const { containers, ledger, operator } = await startServers(3);
    const [first = '', second = '', survivor = ''] = containers;
    await docker('kill', ...containers);
    for (const container of [first, second])
      await docker('run', '--rm', `--volumes-from=${container}`, '--entrypoint=rm', IMAGE, '-r', ...VERSION_FOLDERS);
    await docker('start', survivor);
    await waitForElection([survivor]);
    await docker('exec', survivor, 'sh', '-c', 'rm /datalog/version-2/log.*');
    expect((await operator.write(['rescue'], 12)).stderr).toContain('start only as many as its quorum needs');

    await docker('start', first);
    await ledger.write(ledger.addresses[0]);
    await docker('start', second);
    await ledger.check();
  });

  itInSoak('is not written if a stop would destroy the data', async () => {
    for (const [option, reason] of Object.entries({ '--rm': '--rm', '--tmpfs=/datalog': 'in memory' })) {
      const { operator } = await startServers(1, option);
      expect((await operator.write(['rescue'], 12)).stderr).toContain(reason);
      expect(existsSync(operator.runbook)).toBe(false);
    }
  });
});
