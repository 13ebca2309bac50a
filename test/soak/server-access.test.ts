/** The parts of the contract of `ServerAccess` that need a host or a pod of their own. */
import { execa } from 'execa';
import { beforeAll, describe, expect } from 'vitest';
import { HostAccess } from '../../src/servers/access/index.js';
import { preparePodServer } from '../support/contracts/pod-server.js';
import {
  DATA_FILE,
  describeLostServer,
  describeRunningServer,
  type ContractServer,
} from '../support/contracts/server-access-contract.js';
import { deployZooKeeper, startKubernetes } from '../support/machines/kubernetes/index.js';
import { startSshHosts } from '../support/machines/ssh-hosts.js';
import { docker, useEnsembles } from '../support/scenario.js';

const FOLDER = '/tmp/data files';
const ensembles = useEnsembles();

async function startHostServer(login: 'execVia' | 'execViaSudo'): Promise<ContractServer> {
  const ssh = await startSshHosts(ensembles, { size: 1 });
  const host = ssh.hosts[0] ?? expect.fail('There is no host');
  const run = async (script: string, input: string | Buffer): Promise<void> => {
    await execa('docker', ['exec', '--interactive', '--user=zookeeper', host.container, 'bash', '-c', script], {
      input,
    });
  };
  await run(`mkdir '${FOLDER}' && cat >'${FOLDER}/log.1'`, DATA_FILE);
  return {
    access: new HostAccess(ssh[login].replace('%h', host.address), { host: host.address, port: 2181 }, process.env),
    folder: FOLDER,
    appendToLog: (lines) => run(`cat >>${ssh.logFolder}/*.out`, `${lines.join('\n')}\n`),
    async stop() {
      await host.stopServer();
      return 'binding to port';
    },
    async remove() {
      await docker('kill', host.container);
    },
  };
}

describe.each([
  ['its own user', 'execVia'],
  ['a user of sudo', 'execViaSudo'],
] as const)('a server on a host, with an ssh login as %s', { tags: ['sshd', 'root'] }, (_, login) => {
  let server: ContractServer;
  beforeAll(async () => {
    server = await startHostServer(login);
  });

  describeRunningServer(() => server);
  describeLostServer(() => server);
});

describe('a server in a pod', { tags: ['kubernetes'] }, () => {
  let server: ContractServer;
  beforeAll(async () => {
    const node = await startKubernetes(ensembles);
    server = await preparePodServer(node, await deployZooKeeper(node, { namespace: 'contract' }));
  }, 300_000);

  describeLostServer(() => server);
});
