/** Deleting a tree and undoing that with the suggested command, on a real Kubernetes and through the real sshd. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  createServiceAccount,
  deployZooKeeper,
  startClientPod,
  startKubernetes,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { startSshHosts, type SshHosts } from '../support/machines/ssh-hosts.js';
import { succeed, useEnsembles } from '../support/scenario.js';
import { deleteAndUndo, deleteTree, expectRestored, readUndo } from '../support/scenarios/undo-deletion.js';
import { openUi, press, see } from '../support/web-ui.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();

/** Returns variables for an empty configuration folder, and for a container engine that does not exist. */
function createEmptyEnvironment(): Record<string, string> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-history-'));
  ensembles.defer(async () => rmSync(folder, { recursive: true, force: true }));
  return { XDG_CONFIG_HOME: folder, DOCKER_HOST: `unix://${join(folder, 'missing.sock')}` };
}

describe('a deletion on Kubernetes', { tags: ['kubernetes'] }, () => {
  const KUBE = ['--kube', 'prod'];
  const CHROOTED = [...KUBE, '--chroot', '/tenant'];
  let node: KubernetesNode;
  let env: Record<string, string>;

  beforeAll(async () => {
    node = await startKubernetes(ensembles);
    env = { ...node.env, ...createEmptyEnvironment() };
    await deployZooKeeper(node, { namespace: 'prod' });
    await succeed(['znode', 'create', '/tenant', ...KUBE], { env });
    await succeed(['remote', 'add', 'vault', ...CHROOTED, '--protect'], { env });
  });

  it('is undone below a chroot, without a container engine', async () => {
    expect(await deleteAndUndo('/app', CHROOTED, { env })).not.toMatch(/engine|are not read/);
    await expectRestored('/tenant/app', KUBE, { env });
  });

  it('is undone on a protected remote only with a confirmation', async () => {
    await deleteTree('/guarded', CHROOTED, { env });
    const { args } = await readUndo('/guarded', ['--cluster', 'vault'], { env });
    const rejected = await zkd(args, { env });
    expect(rejected).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('protected') as string });
    expect(await zkd(['znode', 'get', '/guarded', ...CHROOTED], { env })).toMatchObject({ exitCode: 3 });
    await succeed([...args, '--yes'], { env });
    await expectRestored('/guarded', CHROOTED, { env });
  });

  it('is undone in the web UI after the name of the protected remote is typed', { tags: ['chromium'] }, async () => {
    await deleteTree('/web', CHROOTED, { env });
    const page = await openUi(['ui', '--cluster', 'vault', '--write', '--yes'], 'znodes?path=/web', env);
    await press(page, 'Show history');
    await press(page, 'Undo deletion');
    await see(page, 'Restore 3 znodes');
    const dialog = page.getByRole('dialog');
    const button = dialog.getByRole('button', { name: 'Restore', exact: true });
    expect(await button.isDisabled()).toBe(true);
    await dialog.getByRole('textbox').fill('vault');
    await button.click();
    await see(page, 'Restored 3 znodes');
    await expectRestored('/web', CHROOTED, { env });
  });

  it('cannot be read without pods/exec, which the error names', async () => {
    const rules = [
      { apiGroups: ['', 'apps'], resources: ['pods', 'services', 'statefulsets'], verbs: ['get', 'list'] },
      { apiGroups: [''], resources: ['pods/portforward'], verbs: ['create'] },
    ];
    const limited = await createServiceAccount(node, { namespace: 'prod', name: 'viewer', rules });
    const { exitCode, stderr } = await zkd(['znode', 'history', '/app', ...KUBE], { env: { ...env, ...limited } });
    expect(exitCode, stderr).toBe(11);
    expect(stderr).toContain('pods/exec');
  });

  it('names the pod of a client that is still connected, and keeps its address', async () => {
    const { connect } = await deployZooKeeper(node, { namespace: 'apps', layout: 'pravega', size: 1 });
    const commands = ['create /job', 'delete /job', 'create /done'];
    const address = await startClientPod(node, { namespace: 'apps', name: 'cleaner', connect, commands });
    await node.retry(() => succeed(['znode', 'get', '/done', '--kube', 'apps'], { env }));
    const history = ['znode', 'history', '/job', '--kube', 'apps'];
    expect((await zkd(history, { env })).stderr).toMatch(/Session \w+ of .*cleaner.* deleted \/job/);
    const [line = ''] = (await zkd([...history, '--json'], { env })).stdout.split('\n');
    expect(JSON.parse(line)).toMatchObject({
      owner: { address: expect.stringContaining(address) as string, pod: { name: 'cleaner' } },
    });
  });

  it('is undone while a pod is missing, which the history names', async () => {
    const zooKeeper = await deployZooKeeper(node, { namespace: 'degraded', layout: 'pulsar' });
    const [missing = '', ...others] = zooKeeper.pods;
    // The quota keeps the StatefulSet from replacing the pod.
    await node.apply({
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'no-new-pods', namespace: 'degraded' },
      spec: { hard: { pods: '2' } },
    });
    await node.kubectl('delete', 'pod', missing, '--namespace', 'degraded');
    await zooKeeper.waitUntilServing(others);
    expect(await deleteAndUndo('/app', ['--kube', 'degraded'], { env })).toContain(`The files of ${missing}`);
  });
});

describe('a deletion on hosts with sshd', { tags: ['sshd', 'root'] }, () => {
  let env: Record<string, string>;
  let servers: SshHosts;
  const targetWith = (execVia: string): string[] => ['--connect', servers.connect, '--exec-via', execVia];

  beforeAll(async () => {
    env = createEmptyEnvironment();
    servers = await startSshHosts(ensembles, { config: ['dataLogDir=/var/lib/zookeeper/wal'] });
  });

  it('is undone without a container engine', async () => {
    expect(await deleteAndUndo('/app', targetWith(servers.execViaSudo), { env })).not.toMatch(/engine|are not read/);
  });

  it('cannot be read by another user, and the error says which user can', async () => {
    const { exitCode, stderr } = await zkd(['znode', 'history', '/app', ...targetWith(servers.execViaGuest)], { env });
    expect(exitCode, stderr).toBe(2);
    expect(stderr).toContain('sudo -n -u zookeeper');
  });

  it('is not undone from the files of another ZooKeeper', async () => {
    const other = await startSshHosts(ensembles, { size: 1 });
    await succeed(['znode', 'create', '/foreign', '--connect', other.connect], { env });
    const execVia = `${other.execVia.replace('%h', other.hosts[0]?.address ?? '')} env HOST=%h`;
    const restore = ['znode', 'restore', '/foreign', '--before', '0x3', '--yes', ...targetWith(execVia)];
    expect(await zkd(restore, { env })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('another ZooKeeper') as string,
    });
  });

  it('is not read through a terminal', async () => {
    const target = targetWith(servers.execVia.replace('%h', '-tt %h'));
    const history = await zkd(['znode', 'history', '/app', ...target], { env });
    expect(history).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('terminal') as string });
  });

  it('does not take the only server of a host for one that is down on another port', async () => {
    const target = ['--connect', `${servers.hosts[0]?.address}:2182`, '--exec-via', servers.execVia];
    const { exitCode, stdout } = await zkd(['cluster', 'logs', ...target], { env });
    expect([exitCode, stdout]).toEqual([6, '']);
  });

  it('is undone while a server is stopped, which the history names', async () => {
    const [stopped] = servers.hosts;
    await stopped?.stopServer();
    const stderr = await deleteAndUndo('/other', targetWith(servers.execVia), { env });
    expect(stderr).toContain(`The files of ${stopped?.address}`);
  });
});
