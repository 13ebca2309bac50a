/** How zkd finds and reaches pods on a real Kubernetes: TLS, permissions, replaced pods and kills. */
// @module-tag kubernetes
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { ProgramTunnel } from '../../src/servers/connection/tunnel/program-tunnel.js';
import { Kubectl } from '../../src/servers/kubernetes/kubectl.js';
import { createKubePlatform } from '../../src/servers/kubernetes/platform.js';
import { withCleanUp } from '../../src/runtime/async/clean-up.js';
import { requireAvailable } from '../../src/servers/access/index.js';
import { sendFourLetterWord } from '../../src/zookeeper/four-letter-words.js';
import type { ZooKeeperOptions } from '../support/machines/kubernetes/chart.js';
import type { RoleRule } from '../support/machines/kubernetes/clients.js';
import {
  CONTEXT,
  createServiceAccount,
  deployZooKeeper,
  LOST_KUBELET_PORT,
  moveToLostNode,
  startClientPod,
  startKubernetes,
  type DeployedZooKeeper,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { useEnsembles } from '../support/scenario.js';
import { codeBlocksOf, readManual } from '../support/scenarios/manual-section.js';
import { followZkd, startZkd, zkd } from '../support/zkd.js';

const POLL = { timeout: 60_000, interval: 500 };

const SLOW_SERVER = String.raw`
  $SIG{PIPE} = 'IGNORE';
  my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:2181', Listen => 5) or die;
  while (my $client = $server->accept) {
    sysread $client, my $word, 4;
    syswrite $client, "first\n";
    sleep 3;
    syswrite $client, "last\n";
    close $client;
  }`;

const ensembles = useEnsembles();
let node: KubernetesNode;

const run = (line: string, env = node.env) => zkd(line.split(' '), { env });

async function succeed(line: string, env = node.env): Promise<string> {
  const { exitCode, stdout, stderr } = await run(line, env);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout;
}

async function deploy(options: ZooKeeperOptions): Promise<DeployedZooKeeper> {
  onTestFinished(async () => {
    await node.kubectl('delete', 'namespace', options.namespace, '--wait=false');
  });
  return deployZooKeeper(node, options);
}

const listProcesses = ({ namespace, pods: [pod = ''] }: DeployedZooKeeper): Promise<string> =>
  node.kubectl('exec', `--namespace=${namespace}`, pod, '--', 'ps', '-eo', 'comm=');

/** Returns an environment whose kubectl records its arguments. */
async function recordKubectl() {
  const folder = await mkdtemp(join(node.folder, 'recorder-'));
  const script = `#!/bin/sh\necho "$*" >>${folder}/calls\nPATH='${node.env.PATH}' exec kubectl "$@"\n`;
  await writeFile(join(folder, 'kubectl'), script, { mode: 0o755 });
  return {
    env: { ...node.env, PATH: `${folder}:${node.env.PATH}` },
    countForwards: async () => (await readFile(join(folder, 'calls'), 'utf8')).split('port-forward').length - 1,
  };
}

beforeAll(async () => {
  node = await startKubernetes(ensembles);
}, 300_000);

it('TLS uses the secure port, and verifies the name of the pod', async () => {
  const { tls } = await deploy({ namespace: 'tls', tls: 'only' });
  const target = `--kube tls --tls-ca ${tls.ca} --tls-cert ${tls.cert} --tls-key ${tls.key}`;
  const { env, countForwards } = await recordKubectl();
  await succeed(`doctor ${target}`, env);
  expect(await countForwards()).toBe(3);
  await succeed(`cluster backup ${join(node.folder, 'tls.tar.gz')} --no-verify ${target}`);
  expect((await run(`znode ls / ${target} --tls-server-name other`)).stderr).toContain('different name');
  expect((await run('znode ls / --kube tls')).stderr).toContain('requires TLS');
});

it.each([
  ['a port-forward', 'forward', false],
  ["the relay to the pod's own address", 'relay', true],
])('%s leaves no process behind, also after SIGKILL', async (_, namespace, listensOnPodAddress) => {
  const zooKeeper = await deploy({ namespace, size: 1, listensOnPodAddress });
  await succeed(`cluster status --kube ${namespace}`);
  const holder = startZkd(['znode', 'create', '/held', '--ephemeral', '--kube', namespace], { env: node.env });
  await expect.poll(async () => (await run(`znode stat /held --kube ${namespace}`)).exitCode, POLL).toBe(0);
  const listKubectls = async () =>
    (await execa('pgrep', ['-f', `kubectl.* --namespace=${namespace} `], { reject: false })).stdout;
  expect(await listKubectls()).not.toBe('');
  holder.kill('SIGKILL');
  await holder;
  await expect.poll(listKubectls, POLL).toBe('');
  await expect.poll(() => listProcesses(zooKeeper), POLL).toBe('java\nps');
});

it('a shell whose output is no longer read ends with its kubectl', async () => {
  const zooKeeper = await deploy({ namespace: 'unread', size: 1 });
  await withCleanUp(async (defer) => {
    const scope = { signal: new AbortController().signal, defer };
    const kubectl = new Kubectl({ context: CONTEXT, namespace: 'unread' }, { env: node.env, signal: scope.signal });
    const pod = { name: 'zk-zookeeper-0', container: 'zookeeper', port: 2181, dnsName: undefined };
    const platform = createKubePlatform(kubectl, { ...kubectl.scope, name: 'zk-zookeeper', pods: [pod] });
    const shell = requireAvailable(await platform.accessTo({ host: pod.name, port: pod.port }).openShell(scope));
    await shell.run('dd if=/dev/zero bs=1M').next();
    expect(await listProcesses(zooKeeper)).toContain('dd');
  });
  await expect.poll(() => listProcesses(zooKeeper), POLL).toBe('java\nps');
});

it('the doctor finds the members that a StatefulSet has lost by scaling', async () => {
  await deploy({ namespace: 'scaled' });
  const diagnose = async () => (await run('doctor --kube scaled')).stdout.replaceAll(/\s+/g, ' ');
  await node.kubectl('scale', 'statefulset', 'zk-zookeeper', '--namespace=scaled', '--replicas=2');
  await expect.poll(diagnose, POLL).toMatch(/zk-zookeeper-2\S*: its pod does not exist/);
  await node.kubectl('scale', 'statefulset', 'zk-zookeeper', '--namespace=scaled', '--replicas=1');
  await expect.poll(diagnose, POLL).toMatch(/no server commits.*zk-zookeeper-1.*its pod does not exist/);
});

it('a watch follows a pod that is replaced', async () => {
  const zooKeeper = await deploy({ namespace: 'replaced', size: 1 });
  await succeed('znode create /app --kube replaced');
  const watch = followZkd(['znode', 'watch', '/app', '--recursive', '--kube', 'replaced'], { env: node.env });
  await watch.waitForOutput('/app');
  await node.kubectl('delete', 'pod', '--namespace=replaced', 'zk-zookeeper-0');
  await zooKeeper.waitUntilServing();
  await succeed('znode create /app/later --kube replaced');
  await watch.waitForOutput('/app/later');
});

it('a missing pod is a member that is down, and the others still serve', async () => {
  await deploy({ namespace: 'missing' });
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'pods', namespace: 'missing' } };
  await node.apply({ ...quota, spec: { hard: { pods: '2' } } });
  await node.kubectl('delete', 'pod', '--namespace=missing', 'zk-zookeeper-0');
  const readStatus = async (): Promise<unknown> =>
    JSON.parse((await run('cluster status --kube missing --json')).stdout);
  const cause = expect.stringContaining('its pod does not exist') as string;
  await expect.poll(readStatus, POLL).toMatchObject({ causes: [{ member: 1, cause }], warnings: [] });
  await succeed('znode create /app --kube missing');
});

it('a node that never responds prevents a runbook', async () => {
  await deploy({ namespace: 'silent' });
  const listen = `my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1:${LOST_KUBELET_PORT}", Listen => 50); sleep`;
  await node.exec('sh', '-c', `perl -MIO::Socket::INET -e '${listen}' >/dev/null 2>&1 &`);
  await moveToLostNode(node, { namespace: 'silent', pod: 'zk-zookeeper-0' });
  expect(await run(`cluster rescue --kube silent --runbook ${join(node.folder, 'silent.sh')}`)).toMatchObject({
    exitCode: 12,
    stderr: expect.stringContaining('zk-zookeeper-0:2181: kubectl exec did not respond') as string,
  });
});

it('a lock names the pod of its holder', async () => {
  const { connect } = await deploy({ namespace: 'locks', layout: 'pravega', size: 1 });
  const commands = ['create /job', 'create -e -s /job/lock-'];
  const address = await startClientPod(node, { namespace: 'shop', name: 'worker', connect, commands });
  const readLock = async (): Promise<unknown> =>
    JSON.parse((await run('lock inspect /job --kube locks --json')).stdout);
  const owner = { address: expect.stringContaining(address) as string, pod: { namespace: 'shop', name: 'worker' } };
  await expect.poll(readLock, POLL).toMatchObject({ lock: { holders: [{ owner }] } });
  expect((await run('session ls --kube locks')).stdout).toContain('pod shop/worker');
});

it('a response that pauses for longer than a port-forward waits is complete', async () => {
  await startClientPod(node, { namespace: 'slow', name: 'server' });
  const scope = { context: CONTEXT, namespace: 'slow' };
  const kubectl = new Kubectl(scope, { env: node.env, signal: new AbortController().signal });
  const listener = kubectl.start(['exec', 'server', '--', 'perl', '-MIO::Socket::INET', '-e', SLOW_SERVER]);
  const workload = {
    ...scope,
    name: 'slow',
    pods: [{ name: 'server', container: 'client', port: 2181, dnsName: undefined }],
  };
  const tunnel = new ProgramTunnel(
    { kind: 'kube', text: 'slow', workload, kubectl },
    { env: node.env, canPrompt: false },
  );
  onTestFinished(async () => {
    await Promise.all([tunnel.close(), listener.stop()]);
  });
  const query = () => sendFourLetterWord({ host: 'server', port: 2181, tunnel }, 'mntr', { timeoutMs: 20_000 });
  expect(await node.retry(query)).toBe('first\nlast\n');
});

describe('the Role of the manual', () => {
  let rules: RoleRule[];

  async function withoutResources(name: string, ...removed: string[]) {
    const limited = rules
      .map((rule) => ({ ...rule, resources: rule.resources.filter((resource) => !removed.includes(resource)) }))
      .filter(({ resources }) => resources.length > 0);
    return createServiceAccount(node, { namespace: 'roles', name, rules: limited });
  }

  beforeAll(async () => {
    const [role] = codeBlocksOf(readManual('docs/connecting.md', 'Permissions'), 'yaml');
    ({ rules } = parse(role) as { rules: RoleRule[] });
    await deployZooKeeper(node, { namespace: 'roles', size: 1 });
    await succeed('znode create /app --kube roles');
  }, 120_000);

  it('allows every command', async () => {
    const env = await withoutResources('all');
    for (const line of ['cluster status', 'znode history /app', 'cluster logs', 'doctor']) {
      expect(await succeed(`${line} --kube roles/zk-zookeeper-headless`, env)).not.toContain('permission');
    }
  });

  it('without port-forward still connects', async () => {
    await succeed('cluster status --kube roles', await withoutResources('no-forward', 'pods/portforward'));
  });

  it('without exec still connects, and history names the permission', async () => {
    const env = await withoutResources('no-exec', 'pods/exec');
    await succeed('cluster status --kube roles', env);
    const history = await run('znode history /app --kube roles', env);
    expect(history).toMatchObject({ exitCode: 11, stderr: expect.stringContaining('create pods/exec') as string });
  });

  it('without both names the permission, and does not call the servers unhealthy', async () => {
    const env = await withoutResources('no-way-in', 'pods/exec', 'pods/portforward');
    for (const line of ['cluster status', 'znode ls /', 'znode history /app']) {
      const result = await run(`${line} --kube roles`, env);
      expect(result).toMatchObject({
        exitCode: 11,
        stderr: expect.stringContaining('create pods/portforward') as string,
      });
    }
    expect((await run('doctor --kube roles', env)).exitCode).toBe(11);
  });
});
