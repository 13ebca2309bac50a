/**
 * On a real Kubernetes, a runbook is cancelled or killed after each step while one pod, or the template, has a fault.
 * The ensemble must not end up worse than it started, unless the script has said so before the stop.
 *
 * `-t OrderedReady` or `-t Parallel` selects one pod policy.
 */
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  applyZooKeeper,
  forwardPort,
  startKubernetes,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { useEnsembles } from '../support/scenario.js';
import { damageLogsIn, Ledger, Operator } from '../support/scenarios/outage.js';

const ensembles = useEnsembles();
let node: KubernetesNode;

/** The points between the stop and the installation. The first is between the scaling and the deletion of the pods. */
const CANCEL_POINTS = [' scaled', '== 3.', '== 4.'];
const RESTRICTED = {
  runAsNonRoot: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

const beforeQuestion = (output: string): string => output.split('Stop all servers')[0] ?? '';

/** Deploys an ensemble with some writes. Bitnami's gets a namespace with the restricted pod security standard. */
async function deploy(layout: 'bitnami' | 'pravega', fault: string) {
  const namespace = `${layout}-${fault}`;
  const zooKeeper = await applyZooKeeper(node, { namespace, layout, config: ['preAllocSize=64'] });
  const { name, pods, container } = zooKeeper;
  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  onTestFinished(async () => {
    await kubectl('delete', 'statefulset', name);
  });
  const changeContainer = (fields: object): Promise<string> => {
    const spec = { containers: [{ name: container, ...fields }] };
    return kubectl('patch', 'statefulset', name, '--patch', JSON.stringify({ spec: { template: { spec } } }));
  };
  if (layout === 'bitnami') {
    await changeContainer({ securityContext: RESTRICTED });
    await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
    await kubectl('delete', 'pod', ...pods, '--ignore-not-found', '--grace-period=1');
    await kubectl('rollout', 'status', `statefulset/${name}`, '--timeout=200s');
  }
  await zooKeeper.waitUntilServing();
  const ledger = new Ledger([]);
  /** Checks that these pods have all writes, and accept new ones, and that the script has left nothing behind. */
  async function expectServing(selected: readonly string[]): Promise<void> {
    await zooKeeper.waitUntilServing(selected);
    ledger.addresses = await Promise.all(selected.map((pod) => forwardPort(node, { namespace, pod }, ensembles)));
    await ledger.check();
    await ledger.write();
    expect(await kubectl('get', 'pods', '--output=jsonpath={.items[*].metadata.name}')).toBe(pods.join(' '));
    expect(await kubectl('get', 'statefulset', name, '--output=jsonpath={.spec.replicas}{.spec.ordinals}')).toBe('3');
  }
  async function damage(pod: string): Promise<void> {
    await kubectl('exec', pod, '--', 'sh', '-c', `${damageLogsIn(zooKeeper.dataFolder)}; kill 1`).catch(
      () => 'The shell may end with its pod',
    );
    const isCrashing = '--for=jsonpath={.status.containerStatuses[0].state.waiting.reason}=CrashLoopBackOff';
    await kubectl('wait', `pod/${pod}`, isCrashing, '--timeout=200s');
  }
  await expectServing(pods);
  const operator = new Operator(['--kube', `${namespace}/${name}`], node.env);
  const cancel = (end = 0): Promise<string> => operator.run(end, { args: ['--cancel'] });
  return { ...zooKeeper, kubectl, operator, cancel, changeContainer, damage, expectServing };
}

describe('a runbook for Kubernetes', { tags: ['kubernetes'], timeout: 1_200_000 }, () => {
  beforeAll(async () => {
    node = await startKubernetes(ensembles);
  }, 300_000);

  describe.each([
    ['OrderedReady', 'pravega'],
    ['Parallel', 'bitnami'],
  ] as const)('with %s', (policy, layout) => {
    it('gives the repair of a damaged pod instead of stopping the quorum', async () => {
      const { pods, operator, damage, expectServing } = await deploy(layout, 'repair');
      const damaged = pods[policy === 'OrderedReady' ? 0 : 2] ?? '';
      await damage(damaged);
      await operator.write(['rescue']);
      await operator.run('SIGKILL', { killAt: 'The rehearsal has started' });
      const output = await operator.run();
      expect(output).toContain(`these pods: ${damaged}-recovery\n`);
      expect(output).toContain('No rescue is needed');
      expect(output).not.toContain('Stop all servers');
      const commands = output.split('are damaged')[1]?.match(/(zkd cluster helper-pod|kubectl --).*/g) ?? [];
      expect(commands.filter(({ length }) => length > 400)).toEqual([]);
      await operator.runInShell(commands);
      await expectServing(pods);
    });

    it('brings the quorum back despite a damaged pod 0, and finishes despite kills', async () => {
      const { pods, operator, cancel, damage, expectServing } = await deploy(layout, 'damaged');
      await damage(pods[0] ?? '');
      await operator.write(['rescue', '--from-member', '2']);
      await operator.run('SIGKILL', { killAt: '== 2.' });
      expect(await cancel(1)).toContain('has not stopped the servers');
      for (const killAt of CANCEL_POINTS) {
        await operator.run('SIGKILL', { killAt });
        await cancel();
        await expectServing(pods.slice(1));
      }
      await operator.run(1, { answers: 'yes\nno\n' });
      if (policy === 'OrderedReady')
        await operator.run('SIGKILL', { args: ['--cancel'], killAt: `Starting ${pods[1]}` });
      await cancel();
      await expectServing(pods.slice(1));

      const duringStart = policy === 'OrderedReady' ? `Starting ${pods[1]}` : ' scaled';
      for (const killAt of ['== 5.', 'Installed ', '== 6.', duringStart]) await operator.run('SIGKILL', { killAt });
      await operator.run();
      await expectServing(pods);
    });

    it('warns about a pending pod 0, names it when it fails, and brings the quorum back', async () => {
      const { namespace, pods, kubectl, operator, cancel, expectServing } = await deploy(layout, 'pending');
      const [first = ''] = pods;
      const nodeSelectorTerms = [{ matchExpressions: [{ key: namespace, operator: 'Exists' }] }];
      const patch = JSON.stringify({ spec: { nodeAffinity: { required: { nodeSelectorTerms } } } });
      await kubectl('patch', 'persistentvolume', `${namespace}-${first}`, '--patch', patch);
      await kubectl('delete', 'pod', first);
      await node.retry(() => kubectl('wait', `pod/${first}`, '--for=condition=PodScheduled=false', '--timeout=10s'));

      expect((await operator.write(['rescue'])).stderr).toMatch(/pending.*node affinity/);
      for (const killAt of CANCEL_POINTS.slice(0, 2)) {
        await operator.run('SIGKILL', { killAt });
        await cancel();
        await expectServing(pods.slice(1));
      }
      const output = await operator.run(1);
      expect(beforeQuestion(output)).toMatch(/Warning: after a stop, the recovery would fail.*\n.*node affinity/);
      expect(output).toMatch(/Error: The files of some servers cannot be reached.*\n.*node affinity/);
      await cancel();
      await expectServing(pods.slice(1));
    });

    it('warns about a bad image, and starts the servers once the template is corrected', async () => {
      const { name, pods, kubectl, operator, cancel, changeContainer, expectServing } = await deploy(layout, 'image');
      const undo = (): Promise<string> => kubectl('rollout', 'undo', `statefulset/${name}`);
      // The rollout replaces the last pod, and then waits for it.
      const hasBadImage = '--for=jsonpath={.status.containerStatuses[0].state.waiting.reason}=ErrImageNeverPull';
      const waitForRollout = (): Promise<string> =>
        node.retry(() => kubectl('wait', `pod/${pods[2]}`, hasBadImage, '--timeout=10s'));
      await changeContainer({ image: 'zkd/zookeeper:none' });
      await waitForRollout();
      expect((await operator.write(['rescue', '--from-member', '1'])).stderr).toContain('rollout undo');
      const warning = /Warning: after a stop, the servers may not start again.*\n.*zookeeper:none/;
      expect(await operator.run(1, { answers: 'no\n' })).toMatch(warning);
      await expectServing(pods.slice(0, 2));

      for (const killAt of CANCEL_POINTS) await operator.run('SIGKILL', { killAt });
      expect(await cancel(1)).toMatch(/Error: Not all servers have started.*\n.*zookeeper:none/);
      await undo();
      expect(await cancel()).toContain('serving as before the stop: 2');
      await expectServing(pods);

      await undo();
      await waitForRollout();
      for (const killAt of ['== 5.', '== 6.']) await operator.run('SIGKILL', { killAt });
      expect(await operator.run(1)).toMatch(/Error: Not all servers have started.*\n.*zookeeper:none/);
      await undo();
      await operator.run();
      await expectServing(pods);
    });
  });

  it('finds the folders if no pod runs, and the doctor does not wait for pods that are held back', async () => {
    const { pods, kubectl, operator, damage, expectServing } = await deploy('pravega', 'down');
    await damage(pods[0] ?? '');
    await kubectl('delete', 'pod', ...pods.slice(1));
    const { stdout } = await operator.doctor();
    expect(stdout).toMatch(/^Next: zkd cluster rescue/m);
    expect(stdout).toContain(`does not create it until ${pods[0]} is ready`);
    await operator.write(['rescue']);
    expect(await operator.run('SIGKILL', { killAt: 'Installed ' })).toContain('Found dataDir /data and');
    await operator.run();
    await expectServing(pods);
  });
});
