/** On a real Kubernetes, somebody else changes the StatefulSet. The tests run the commands that zkd then prints. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { inShellQuotes } from '../../src/runtime/text/encode-text.js';
import type { ZooKeeperOptions } from '../support/machines/kubernetes/chart.js';
import type { RoleRule } from '../support/machines/kubernetes/clients.js';
import {
  applyZooKeeper,
  createServiceAccount,
  startKubernetes,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { useEnsembles } from '../support/scenario.js';
import { codeBlocksOf, readManual } from '../support/scenarios/manual-section.js';
import { Operator } from '../support/scenarios/outage.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
let node: KubernetesNode;

const POLL = { timeout: 180_000, interval: 1000 };
const DELETE_CLAIMS = '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}';

function readRulesOfManual(): RoleRule[] {
  const roles = codeBlocksOf(readManual('docs/connecting.md', 'Permissions'), 'yaml');
  return roles.flatMap((text) => (parse(text) as { rules: RoleRule[] }).rules);
}

/** zkd, its runbooks and its advice have only the Roles of the manual. */
async function deploy(options: ZooKeeperOptions) {
  const { namespace } = options;
  const zooKeeper = await applyZooKeeper(node, { config: ['preAllocSize=64'], ...options });
  const { name } = zooKeeper;
  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  onTestFinished(async () => {
    await kubectl('delete', 'statefulset', name);
  });
  const account = await createServiceAccount(node, { namespace, name: 'operator', rules: readRulesOfManual() });
  const env = { ...account, KUBERC: 'off' };
  const target = ['--kube', `${namespace}/${name}`];
  const operator = new Operator(target, env);
  const read = (object: string, template: string): Promise<string> =>
    kubectl('get', object, `--output=jsonpath=${template}`);
  async function print(...command: string[]): Promise<string> {
    const { stdout, stderr } = await zkd([...command, ...target], { env });
    return `${stdout}\n${stderr}`;
  }
  async function waitForDoctor(pattern: RegExp): Promise<string> {
    let report = '';
    await expect.poll(async () => (report = await print('doctor')), POLL).toMatch(pattern);
    return report;
  }
  /** Runs the first command in the text that matches. */
  async function follow(text: string, pattern: RegExp): Promise<void> {
    const command = text.match(/kubectl --.*/g)?.find((line) => pattern.test(line));
    expect(command, text).toBeDefined();
    await execa('bash', ['-ec', command ?? ''], { env });
  }
  return { ...zooKeeper, env, kubectl, operator, read, print, waitForDoctor, follow };
}

/** Returns a PATH whose kubectl lets the administrator run a command just before the first call with this text. */
function interfereBefore(text: string, namespace: string, args: readonly string[]): { PATH: string } {
  const folder = mkdtempSync(join(node.folder, 'interference-'));
  const command = [`--kubeconfig=${node.env.KUBECONFIG}`, `--namespace=${namespace}`, ...args].map(inShellQuotes);
  const script = `#!/bin/sh
    PATH=${inShellQuotes(node.env.PATH)}
    case "$*" in *${inShellQuotes(text)}*) mkdir "$0.done" 2>/dev/null && kubectl ${command.join(' ')} >&2 ;; esac
    exec kubectl "$@"`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  return { PATH: `${folder}${delimiter}${node.env.PATH}` };
}

beforeAll(async () => {
  node = await startKubernetes(ensembles);
}, 300_000);

describe('a runbook', { tags: ['kubernetes'], timeout: 1_800_000 }, () => {
  it('stops no pod after a change that step 1 has not seen, and asks before it starts one without its claim', async () => {
    const deployed = await deploy({ namespace: 'late', size: 1 });
    const { namespace, name, pods, kubectl, operator, read, follow } = deployed;
    const claim = `pvc/data-${pods[0]}`;
    await deployed.waitUntilServing();
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    await operator.write(['restore', 'night.tar.gz']);
    const runWith = (exitCode: number, before: string, ...args: string[]): Promise<string> =>
      operator.run(exitCode, { env: interfereBefore(before, namespace, args) });

    const refused = await runWith(12, '"replicas":0', 'patch', 'statefulset', name, '--patch', DELETE_CLAIMS);
    expect(refused).toContain('now has "whenScaled: Delete"');
    await follow(refused, /Retain/);
    const slowStart = '{"spec":{"minReadySeconds":1}}';
    const changed = await runWith(1, '"replicas":0', 'patch', 'statefulset', name, '--patch', slowStart);
    expect(changed).toContain('has changed since step 1');
    const doomed = await runWith(12, 'deletionTimestamp', 'delete', claim, '--wait=false');
    expect(doomed).toMatch(/would delete these claims.*\n {2}data-zk-zookeeper-0$/m);
    expect(await read(`statefulset/${name}`, '{.spec.replicas}')).toBe('1');

    await kubectl('scale', 'statefulset', name, '--replicas=0');
    await kubectl('wait', claim, '--for=delete', '--timeout=100s');
    expect(await operator.run(1, { args: ['--cancel'], answers: 'no\n' })).toContain('would start without data');
    expect(await read(`statefulset/${name}`, '{.spec.replicas}')).toBe('0');
  });

  it('records the replicas, so that zkd explains an interruption, and both can put them back', async () => {
    const deployed = await deploy({ namespace: 'ordered', layout: 'pravega' });
    const { name, pods, env, kubectl, operator, read, print, follow } = deployed;
    async function expectOriginal(): Promise<void> {
      const fields = String.raw`{.spec.replicas}{.spec.ordinals}{.metadata.annotations.zkd\.runbook}`;
      expect(await read(`statefulset/${name}`, fields)).toBe('3');
      await deployed.waitUntilServing();
      await expect.poll(() => read('pods', '{.items[*].metadata.name}'), POLL).toBe(pods.join(' '));
    }
    async function interruptStartAndScale(): Promise<void> {
      await operator.run('SIGKILL', { args: ['--cancel'], killAt: `Starting ${pods[1]}` });
      await kubectl('scale', 'statefulset', name, '--replicas=3');
      await deployed.waitUntilServing(pods.slice(1));
    }
    await deployed.waitUntilServing();
    await print('znode', 'create', '/app');
    await operator.write(['rescue', '--from-member', '1']);
    await operator.run('SIGKILL', { killAt: '== 3.' });
    expect(await print('doctor')).toContain(`a runbook has scaled StatefulSet "${name}" from 3 to 0`);

    await interruptStartAndScale();
    const cause = `a runbook has moved spec.ordinals.start of StatefulSet "${name}" from 0 to 1`;
    expect(await print('cluster', 'status')).toContain(cause);
    const [conclusion = ''] = (await print('doctor')).split('\n\n');
    expect(conclusion).toMatch(new RegExp(`^Cause: .*${cause}`, 'm'));
    const second = new Operator(['--kube', 'ordered'], env);
    expect((await second.write(['rescue', '--from-member', '2'], 12)).stderr).toContain(cause);
    await follow(conclusion, /patch/);
    await expectOriginal();

    await operator.run('SIGKILL', { killAt: '== 3.' });
    await interruptStartAndScale();
    expect(await operator.run()).toContain('Done: all servers');
    await expectOriginal();
  });
});

describe('the doctor', { tags: ['kubernetes'], timeout: 600_000 }, () => {
  it.each(['pulsar', 'bitnami'] as const)('gives a stuck pod of %s the changed template', async (layout) => {
    const options = { namespace: `stuck-${layout}`, layout };
    const { name, pods, read, waitForDoctor, follow } = await deploy({ ...options, memoryLimit: '900Ti' });
    await expect.poll(() => read(`statefulset/${name}`, '{.status.currentReplicas}'), POLL).toBe('3');
    await applyZooKeeper(node, { ...options, memoryLimit: '800Ti' });
    const report = await waitForDoctor(/has an earlier template/);
    await follow(report, new RegExp(`delete pod ${pods[0]}`));
    const readLimit = (): Promise<string> => read(`pod/${pods[0]}`, '{.spec.containers[0].resources.limits.memory}');
    expect(await node.retry(readLimit)).toBe('800Ti');
  });

  it.each([
    ['pravega', 3],
    ['bitnami', 1],
  ] as const)('rolls %s with %i pods back past two templates that crash', async (layout, size) => {
    const options = { namespace: `crash-${layout}`, layout, size };
    const deployed = await deploy(options);
    const { pods, kubectl, read, print, waitForDoctor, follow } = deployed;
    const last = `pod/${pods.at(-1)}`;
    async function waitForOption(option: string): Promise<void> {
      const readSpec = (): Promise<string> => node.retry(() => read(last, '{.spec.containers[0].env}'));
      await expect.poll(readSpec, POLL).toContain(option);
    }
    await deployed.waitUntilServing();
    await print('znode', 'create', '/app');
    await applyZooKeeper(node, { ...options, jvmFlags: ['-XX:+FirstMistake'] });
    await waitForOption('FirstMistake');
    await applyZooKeeper(node, { ...options, jvmFlags: ['-XX:+SecondMistake'] });
    await kubectl('delete', last, '--ignore-not-found');
    await waitForOption('SecondMistake');

    const cause = 'since its template has changed, its container is in a crash loop';
    const [conclusion = ''] = (await waitForDoctor(new RegExp(`^Cause: .*${cause}`, 'm'))).split('\n\n');
    await expect.poll(() => print('cluster', 'status'), POLL).toContain(cause);
    await follow(conclusion, /rollout undo/);
    await deployed.waitUntilServing();
    expect(await read(last, '{.spec.containers[0].env}')).not.toContain('Mistake');
  });

  it('reports that all claims were lost, but no new ensemble, replaced claim or scale-up', async () => {
    const options = { namespace: 'claims', config: ['preAllocSize=64'] };
    const deployed = await deploy(options);
    const { namespace, name, pods, kubectl, operator, read, print } = deployed;
    const createdAtMs = Date.parse(await read(`statefulset/${name}`, '{.metadata.creationTimestamp}'));
    async function expectHealthy(): Promise<void> {
      await deployed.waitUntilServing();
      const { exitCode, stdout } = await operator.doctor();
      expect(exitCode, stdout).toBe(0);
    }
    /** Keeps only the first pods, deletes the claims of the others, and scales up again. */
    async function loseClaimsFrom(first: number): Promise<void> {
      const lost = pods.slice(first);
      await kubectl('scale', 'statefulset', name, `--replicas=${first}`);
      await kubectl('delete', 'pvc', ...lost.map((pod) => `data-${pod}`));
      await kubectl('delete', 'pv', ...lost.map((pod) => `${namespace}-${pod}`));
      await node.exec('rm', '-r', ...lost.map((pod) => `/var/lib/volumes/${namespace}/${pod}`));
      await applyZooKeeper(node, options);
      await deployed.waitUntilServing();
    }
    await expectHealthy();
    await print('znode', 'create', '/old');
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    await expect.poll(() => Date.now() - createdAtMs, POLL).toBeGreaterThan(61_000);
    await loseClaimsFrom(2);
    await expectHealthy();

    await loseClaimsFrom(0);
    await print('znode', 'create', '/new');
    const { exitCode, stdout } = await operator.doctor();
    expect(stdout).toMatch(/^Cause: the data has started over on new claims/m);
    expect(exitCode).not.toBe(0);
    await execa('bash', ['-ec', /kubectl .* annotate .*/.exec(stdout)?.[0] ?? 'false'], { env: node.env });
    await expectHealthy();

    await kubectl('annotate', 'pvc', '--all', 'zkd.accepted-loss-');
    await operator.write(['restore', 'night.tar.gz']);
    await operator.run();
    await expectHealthy();
  });
});
