/** The main tasks on a real Kubernetes, where nothing was prepared for zkd. The soak run has the faults. */
// @module-tag kubernetes
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { preparePodServer } from '../../support/contracts/pod-server.js';
import { describeRunningServer, type ContractServer } from '../../support/contracts/server-access-contract.js';
import {
  CONTEXT,
  deployZooKeeper,
  moveToLostNode,
  startKubernetes,
  type KubernetesNode,
} from '../../support/machines/kubernetes/index.js';
import { useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let node: KubernetesNode;
let server: ContractServer;

async function succeed(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await zkd(args, { env: node.env });
  expect(exitCode, stdout + stderr).toBe(0);
  return `${stdout}\n${stderr}`;
}

beforeAll(async () => {
  node = await startKubernetes(ensembles);
  const zooKeeper = await deployZooKeeper(node, { namespace: 'prod', hasSidecar: true });
  server = await preparePodServer(node, zooKeeper);
}, 300_000);

it('status finds the only ZooKeeper of a namespace, and names the context', async () => {
  expect(await succeed('cluster', 'status', '--kube', 'prod')).toContain(
    `prod/zk-zookeeper in context "${CONTEXT}": healthy`,
  );
});

it('a deleted tree comes back with the command that history suggests, and a backup has it', async () => {
  const target = ['--kube', 'prod/zk-zookeeper'];
  await succeed('znode', 'create', '/app/config', 'blue', '--parents', ...target);
  await succeed('znode', 'rm', '/app', '--recursive', '--yes', ...target);
  const history = await succeed('znode', 'history', '/app', '--recursive', ...target);
  const [, undo = ''] = /zkd (znode restore .*)/.exec(history) ?? [];
  await succeed(...undo.split(' '), '--yes');
  expect(await succeed('znode', 'get', '/app/config', ...target)).toContain('blue');

  const file = join(node.folder, 'prod.tar.gz');
  await succeed('cluster', 'backup', file, '--no-verify', ...target);
  expect(await succeed('znode', 'history', '/app/config', '--backup', file)).toContain('deleted');
});

describe('a server in a pod', () => describeRunningServer(() => server));

it('the commands have left no process in the pods', async () => {
  const listProcesses = [
    'exec',
    '--namespace=prod',
    'zk-zookeeper-0',
    '--container=zookeeper',
    '--',
    'ps',
    '-eo',
    'comm=',
  ];
  await expect.poll(() => node.kubectl(...listProcesses)).toBe('java\nps');
});

it('a pod on a lost node is unavailable, and the other servers can still be used', async () => {
  const run = (...args: string[]) => zkd([...args, '--kube', 'prod'], { env: node.env });
  const cause = "Kubernetes cannot reach the pod's node";
  await moveToLostNode(node, { namespace: 'prod', pod: 'zk-zookeeper-2' });

  const readStatus = async (): Promise<unknown> => JSON.parse((await run('cluster', 'status', '--json')).stdout);
  const causes = [{ member: 3, cause: expect.stringContaining(cause) as string }];
  await expect.poll(readStatus, { timeout: 60_000, interval: 500 }).toMatchObject({ causes });
  expect(await succeed('znode', 'history', '/app/config', '--kube', 'prod')).toContain('deleted');
  expect((await run('doctor')).stdout).toContain('Cause: the node lost cannot be reached');
  const purge = await run('cluster', 'purge', '--dry-run');
  expect(purge.stdout + purge.stderr).toContain(cause);
  expect(await run('cluster', 'rescue', '--runbook', join(node.folder, 'recover.sh'))).toMatchObject({
    exitCode: 12,
    stderr: expect.stringContaining(cause) as string,
  });
});
