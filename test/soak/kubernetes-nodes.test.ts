/** Follows "Replace a lost host or node" on nodes that die. On fakes: unit/operations/doctor/lost-nodes.test.ts. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  addWorker,
  CONTEXT,
  createServiceAccount,
  deployZooKeeper,
  forwardPort,
  startKubernetes,
  type KubernetesNode,
  type Worker,
} from '../support/machines/kubernetes/index.js';
import { useEnsembles } from '../support/scenario.js';
import { sectionOf } from '../support/scenarios/manual-section.js';
import { readSteps } from '../support/scenarios/manual-steps.js';
import { Ledger, Operator } from '../support/scenarios/outage.js';

const MANUAL = readFileSync(new URL('../../docs/runbooks.md', import.meta.url), 'utf8');
const WHOLE_NAMESPACE = [{ apiGroups: ['', 'apps'], resources: ['*'], verbs: ['*'] }];

const ensembles = useEnsembles();
let node: KubernetesNode;
let workers: Worker[];

/** Deploys one pod on each node. The operator may read neither nodes nor volumes. */
async function deploy(namespace: string, layout: 'bitnami' | 'pravega') {
  await Promise.all(workers.map((worker) => worker.start()));
  const nodes = ['localhost', ...workers.map((worker) => worker.name)];
  const zooKeeper = await deployZooKeeper(node, { namespace, layout, nodes, config: ['preAllocSize=64'] });
  const { name, pods } = zooKeeper;
  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  onTestFinished(async () => {
    await kubectl('delete', 'statefulset', name);
  });
  const forward = (selected = pods) =>
    Promise.all(selected.map((pod) => forwardPort(node, { namespace, pod }, ensembles)));
  const ledger = new Ledger(await forward());
  await ledger.write(ledger.addresses[0]);
  const target = ['--kube', `${namespace}/${name}`];
  const env = await createServiceAccount(node, { namespace, name: 'operator', rules: WHOLE_NAMESPACE });
  const operator = new Operator(target, env);
  const waitFor = (index: number, condition: string): Promise<string> =>
    node.retry(() => kubectl('wait', `pod/${pods[index]}`, `--for=condition=${condition}`, '--timeout=10s'));

  async function kill(...indexes: number[]): Promise<void> {
    await Promise.all(indexes.map(async (index) => workers[index - 1]?.kill()));
    for (const index of indexes) await waitFor(index, 'Ready=false');
  }

  /** Lets the two other members commit writes that the first does not get, and then kills their nodes. */
  async function loseMajority(lastWrites: Ledger): Promise<void> {
    const rule = ['FORWARD', '--out-interface', 'cni0', '--jump', 'DROP'];
    await node.exec('iptables', '--insert', ...rule);
    await node.retry(async () => lastWrites.write((await forward(pods.slice(1))).join()));
    await kill(1, 2);
    await node.exec('iptables', '--delete', ...rule);
  }

  async function expectRecovered(): Promise<void> {
    await zooKeeper.waitUntilServing();
    ledger.addresses = await forward();
    await ledger.check();
    await operator.zkd(['wait']);
  }

  const readCommands = (heading: string): string[] =>
    readSteps(sectionOf(MANUAL, heading)).map(({ command }) =>
      command
        .replaceAll(/\bzk\b/g, name)
        .replace('prod', namespace)
        .replace('kubectl', `kubectl --context=${CONTEXT}`),
    );

  const administrator = new Operator(target, node.env);
  return { pods, kubectl, ledger, operator, administrator, waitFor, kill, loseMajority, expectRecovered, readCommands };
}

/** Checks that the doctor's first lines name the nodes, and have these texts in this order. */
async function expectConclusion(user: Operator, nodes: string, ...texts: string[]): Promise<void> {
  const { stdout } = await user.doctor();
  let [rest = ''] = stdout.split('\n\n');
  for (const text of [`Cause: the ${nodes} cannot be reached`, ...texts]) {
    expect(rest, stdout).toContain(text);
    rest = rest.slice(rest.indexOf(text));
  }
  if (!texts.join().includes('pvc')) expect(stdout).not.toContain('delete pvc');
}

describe('an ensemble on three nodes', { tags: ['kubernetes'], timeout: 1_200_000 }, () => {
  beforeAll(async () => {
    node = await startKubernetes(ensembles, { nodeGracePeriod: '15s' });
    workers = await Promise.all([1, 2].map((id) => addWorker(node, id, ensembles)));
  }, 600_000);

  it('continues from a survivor that lags, and no empty server ever starts', async () => {
    const site = await deploy('two', 'pravega');
    const { operator, administrator, kubectl, ledger } = site;
    const [backup = '', deletePods = '', rescue = '', , deleteClaims = ''] = site.readCommands('Two of three nodes');
    const lastWrites = new Ledger([]);
    await site.loseMajority(lastWrites);
    await expectConclusion(operator, 'nodes node-1 and node-2', backup, deletePods, 'may lack the last writes', rescue);
    expect((await operator.write(['rescue'], 12)).stderr).toContain('node-1');
    await operator.zkd(['backup', '--allow-unconfirmed']);

    await operator.runInShell([deletePods]);
    await site.waitFor(1, 'PodScheduled=false');
    // With OrderedReady, the last pod does not exist now.
    await expectConclusion(administrator, 'node node-1', rescue);
    await operator.write(['rescue']);
    expect(await operator.run(1)).toContain(`${deleteClaims}\n`);
    await operator.runInShell([deleteClaims]);

    await operator.run('SIGKILL', { killAt: '== 4.' });
    expect(await kubectl('get', 'pvc', '--selector=app=zookeeper', '--output=name')).toMatch(/-0\n.*-1\n.*-2$/);
    expect(await operator.run(1, { args: ['--cancel'], answers: 'no\n' })).toContain('would start without data');
    expect(await kubectl('get', 'pods', '--output=name')).toBe('');

    await operator.run();
    await Promise.all(workers.map((worker) => worker.start()));
    await site.expectRecovered();
    lastWrites.addresses = ledger.addresses;
    await expect(lastWrites.check()).rejects.toThrow('/ledger-');
  });

  it('loses no write if two nodes come back, or if one is then replaced and returns later', async () => {
    const site = await deploy('one', 'bitnami');
    const { operator, administrator, kubectl, ledger, pods } = site;
    await site.loseMajority(ledger);
    await expectConclusion(administrator, 'nodes node-1 and node-2', 'come back');
    await Promise.all(workers.map((worker) => worker.start()));
    await site.expectRecovered();

    const [deletePod = '', deleteClaim = ''] = site.readCommands('One of three nodes');
    await site.kill(2);
    await ledger.write(ledger.addresses[0]);
    // Kubernetes does this after five minutes, and the pod then stays Terminating.
    await kubectl('delete', `pod/${pods[2]}`, '--wait=false');
    await expectConclusion(operator, 'node node-2', deletePod);
    await operator.runInShell([deletePod]);
    await site.waitFor(2, 'PodScheduled=false');
    await expectConclusion(operator, 'node node-2', 'If an administrator confirms', deleteClaim);
    await node.kubectl('delete', 'node', 'node-2');
    await expectConclusion(administrator, 'node node-2', 'If the disk', deleteClaim);
    await operator.runInShell([deleteClaim]);
    await workers[1]?.start();
    await site.expectRecovered();
  });
});
