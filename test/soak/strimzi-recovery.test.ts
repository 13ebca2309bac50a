/**
 * Runs the shell blocks of docs/examples/strimzi.md on a real Kubernetes, with a stand-in for the operator.
 *
 * The blocks are identified by their order, and run in bash and in zsh.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { deployZooKeeper, startKubernetes, type KubernetesNode } from '../support/machines/kubernetes/index.js';
import { createKubeHome, KUBERC } from '../support/machines/kubernetes/kuberc.js';
import { LAYOUTS } from '../support/machines/kubernetes/layouts.js';
import { KAFKA, POD_SET, startStrimziOperator } from '../support/machines/strimzi-operator.js';
import { IMAGE, useEnsembles } from '../support/scenario.js';
import { codeBlocksOf, findCodeBlock, readManual, sectionOf } from '../support/scenarios/manual-section.js';
import { damageLogsIn, Ledger, Operator } from '../support/scenarios/outage.js';

const PAGE = readManual('docs/examples/strimzi.md');
const RUN = fileURLToPath(new URL('../../bin/run.js', import.meta.url));
const blockIn = (heading: string, text = ''): string => findCodeBlock(sectionOf(PAGE, heading), text);
const BLOCKS = {
  folder: blockIn('1. Set up the shell', 'mktemp'),
  names: blockIn('1. Set up the shell', 'NS='),
  functions: blockIn('1. Set up the shell', 'SET='),
  rehearse: blockIn('2. Rehearse, and copy the files'),
  stop: blockIn('3. Stop the servers, and copy the files again'),
  rescue: blockIn('4. Prepare the data', '--from-dir'),
  restore: blockIn('4. Prepare the data', '--replaces'),
  install: blockIn('5. Install the data'),
  start: blockIn('6. Start the servers'),
  verify: blockIn('7. Verify the ensemble'),
  resume: blockIn('8. Resume the operator'),
};
type BlockName = keyof typeof BLOCKS;
const blockOf = (name: BlockName): string => BLOCKS[name];

/** Shell code that loses the connection between the installations on the first and the second server. */
const LOST_CONNECTION = `kubectl() {
  case "$*" in *-1-recovery*' mv '*) echo 'connection lost' >&2; return 1 ;; esac
  command kubectl "$@"
}
`;

/**
 * Each member calls itself 0.0.0.0. With reconfiguration, the others can adopt that address from a leader, and then
 * cannot reach it in the next election. On a busy machine, that happens even before the first step.
 */
const CONFIG = ['preAllocSize=64', 'reconfigEnabled=false'];

const ensembles = useEnsembles();
let node: KubernetesNode;

/** Returns a local address that leads to the pod's port without TLS. */
async function forwardPlainPort(namespace: string, pod: string): Promise<string> {
  const args = [
    'port-forward',
    `--namespace=${namespace}`,
    '--address=127.0.0.1',
    pod,
    `:${LAYOUTS.strimzi.plainPort}`,
  ];
  const child = execa('kubectl', args, { env: node.env, stdin: 'ignore', reject: false });
  onTestFinished(async () => {
    child.kill();
    await child;
  });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await expect.poll(() => output, { timeout: 60_000 }).toContain('->');
  return /127\.0\.0\.1:\d+/.exec(output)?.[0] ?? '';
}

/** Returns the end of each server's log, or the reason why it cannot be read. */
function readServerLogs(namespace: string): Promise<string> {
  const selector = `--selector=strimzi.io/name=${POD_SET}`;
  return node.kubectl('logs', `--namespace=${namespace}`, selector, '--prefix', '--tail=100').catch(String);
}

/** Follows step 1 as a user with kubectl's recommended preferences. Each later block gets a new shell. */
async function openTerminal(shell: string, namespace: string, parentFolder: string) {
  const { HOME, PATH } = createKubeHome(JSON.stringify(KUBERC));
  writeFileSync(join(HOME, 'zkd'), `#!/bin/sh\nexec "${process.execPath}" "${RUN}" "$@"\n`, { mode: 0o755 });
  const env = { ...node.env, HOME, PATH, KUBERC: '' };
  const { stdout: cwd } = await execa(shell, ['-c', `${blockOf('folder')}pwd`], { cwd: parentFolder, env });
  const setup = blockOf('names').replace('NS=kafka', `NS=${namespace}`) + blockOf('functions');
  const run = (name: BlockName, fault = '') =>
    execa(shell, ['-c', setup + fault + blockOf(name)], { cwd, env, stdin: 'ignore', all: true, reject: false });
  return {
    async paste(...names: BlockName[]): Promise<void> {
      for (const name of names) {
        const { stdout, all } = await run(name);
        const logs = stdout.endsWith('OK') ? '' : await readServerLogs(namespace);
        expect(stdout, `${name}\n${all}\n${logs}`).toMatch(/^OK$/m);
      }
    },
    async expectFailure(name: BlockName, cause: string, fault?: string): Promise<void> {
      const { stdout, all } = await run(name, fault);
      expect(stdout, `${name}\n${all}`).not.toMatch(/^OK$/m);
      expect(all).toContain(cause);
    },
  };
}

/** Deploys an ensemble with some writes, in a namespace that has the name of the shell. */
async function deploy(shell: 'bash' | 'zsh') {
  const namespace = shell;
  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  onTestFinished(async () => {
    await kubectl('delete', 'namespace', namespace, '--wait=false');
  });
  const zooKeeper = await deployZooKeeper(node, { namespace, layout: 'strimzi', config: CONFIG });
  const { pods } = zooKeeper;
  await startStrimziOperator(node, namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  const forwardAll = () => Promise.all(pods.map((pod) => forwardPlainPort(namespace, pod)));
  const ledger = new Ledger(await forwardAll());
  await ledger.write(ledger.addresses.at(-1));
  const operator = new Operator(['--kube', `${namespace}/${POD_SET}-client`], node.env);
  const dataFolderOf = (pod: string): string => `/var/lib/volumes/${namespace}/${pod}/data`;
  const listPods = (): Promise<string> => kubectl('get', 'pods', '--output=jsonpath={.items[*].metadata.name}');

  /** Damages the logs of these pods, and lets the operator replace them with pods that crash. */
  async function damage(damaged: readonly string[]): Promise<void> {
    for (const pod of damaged) await node.exec('sh', '-c', damageLogsIn(dataFolderOf(pod)));
    await kubectl('delete', 'pod', ...damaged);
    const hasCrashed = '--for=jsonpath={.status.containerStatuses[0].lastState.terminated.reason}=Error';
    await node.retry(() => kubectl('wait', 'pod', ...damaged, hasCrashed, '--timeout=10s'));
  }

  async function expectResumed(): Promise<void> {
    expect(await listPods()).toBe(pods.join(' '));
    await kubectl('wait', `kafka/${KAFKA}`, '--for=condition=Ready', '--timeout=60s');
  }

  async function expectRecovered(): Promise<void> {
    await expectResumed();
    ledger.addresses = await forwardAll();
    await ledger.check();
    await ledger.write();
    for (const pod of pods) {
      const files = await node.exec('ls', dataFolderOf(pod));
      expect(files).toMatch(/^myid\nversion-2\nversion-2\.before-\w+$/);
    }
  }

  const open = () => openTerminal(shell, namespace, operator.folder);
  return { pods, kubectl, operator, listPods, damage, open, expectResumed, expectRecovered };
}

describe("the manual recovery of Strimzi's ZooKeeper", { tags: ['kubernetes'] }, () => {
  beforeAll(async () => {
    expect(codeBlocksOf(PAGE, 'sh')).toEqual(Object.values(BLOCKS));
    node = await startKubernetes(ensembles);
  }, 300_000);

  it('rescues two damaged members in bash, after going back once and an interrupted installation', async () => {
    const { pods, damage, open, expectResumed, expectRecovered } = await deploy('bash');
    await damage(pods.slice(0, 2));
    const first = await open();
    await first.paste('rehearse', 'stop', 'rescue', 'start', 'resume');
    await expectResumed();
    await first.expectFailure('stop', 'step 2 has not finished');

    const second = await open();
    await second.paste('rehearse', 'stop');
    await second.expectFailure('install', 'step 4 has not finished');
    await second.paste('stop', 'rescue');
    await second.expectFailure('install', 'connection lost', LOST_CONNECTION);
    await second.expectFailure('start', 'step 5 has not finished');
    await second.expectFailure('stop', 'step 5 has already started');
    await second.paste('install', 'install', 'start', 'verify', 'resume');
    await expectRecovered();
  });

  it(
    'restores a backup in zsh, but stops nothing while new server pods could not start',
    { tags: ['zsh'] },
    async () => {
      const { pods, kubectl, operator, listPods, damage, open, expectRecovered } = await deploy('zsh');
      await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
      await damage(pods.slice(0, 2));
      const changeContainer = (field: string, value: unknown): Promise<string> => {
        const patch = JSON.stringify([{ op: 'replace', path: `/spec/pods/0/spec/containers/0/${field}`, value }]);
        return kubectl('patch', 'strimzipodset', POD_SET, '--type=json', '--patch', patch);
      };
      const terminal = await open();
      await changeContainer('securityContext/runAsNonRoot', false);
      await terminal.expectFailure('rehearse', 'violates PodSecurity');
      await changeContainer('securityContext/runAsNonRoot', true);
      await changeContainer('image', 'zkdtest/missing:1');
      await terminal.expectFailure('rehearse', 'ErrImageNeverPull');
      await terminal.expectFailure('stop', 'step 2 has not finished');
      await terminal.paste('start', 'resume');
      expect(await listPods()).toBe(pods.join(' '));

      await changeContainer('image', IMAGE);
      await terminal.paste('rehearse', 'stop', 'restore', 'install', 'start', 'verify', 'resume');
      await expectRecovered();
      await terminal.expectFailure('verify', 'has not loaded', 'touch prepared/version-2/log.7fffffff00000001\n');
    },
  );
});
