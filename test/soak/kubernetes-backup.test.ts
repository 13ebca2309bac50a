/** Backups of a ZooKeeper on a real Kubernetes, and on hosts with the real sshd. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { BackupOutcome } from '../../src/operations/backup/index.js';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import {
  createServiceAccount,
  deployZooKeeper,
  forwardPort,
  startKubernetes,
  type DeployedZooKeeper,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { startSshHosts, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, expectFailure, succeed, useEnsembles, type UpDocument } from '../support/scenario.js';
import { childrenIn, startWriter } from '../support/scenarios/writer.js';
import { resultOf, startZkd, zkd, type ZkdOptions } from '../support/zkd.js';

const ensembles = useEnsembles();

let folder: string;
let file: string;
beforeEach(async () => {
  const created = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  ensembles.defer(() => rm(created, { recursive: true }));
  folder = created;
  file = join(folder, 'zk.tar.gz');
});

const withoutEngine = (): Record<string, string> => ({ DOCKER_HOST: `unix://${join(folder, 'missing.sock')}` });

const backUp = (args: readonly string[], options?: ZkdOptions): Promise<BackupOutcome> =>
  succeed<BackupOutcome>(['cluster', 'backup', ...args], options);

/** Restores the backup into a local ensemble, and returns the children of its root. */
async function restoreLocally(): Promise<string[]> {
  const name = ensembles.name();
  const { cluster } = await succeed<UpDocument>(['cluster', 'restore', file, name, '--size', '1', '--timeout', '120s']);
  const children = await childrenIn(cluster?.connect ?? '');
  await succeed(['cluster', 'down', name, '--volumes']);
  return children;
}

/** Makes a backup while a client writes, and checks that it has what was acknowledged before. */
async function backUpUnderWrites(connect: string, args: string[], options?: ZkdOptions): Promise<BackupOutcome> {
  const writer = await startWriter(connect);
  await expect.poll(() => writer.done.length, { timeout: 60_000 }).toBeGreaterThan(300);
  const acknowledged = writer.done.map((path) => path.slice(1));
  const outcome = await backUp([file, ...args], options);
  await writer.end();
  expect(writer.done.length).toBeGreaterThan(acknowledged.length);
  expect(await restoreLocally()).toEqual(expect.arrayContaining(acknowledged));
  return outcome;
}

describe('a backup on Kubernetes', { tags: ['kubernetes'] }, () => {
  let node: KubernetesNode;
  let zk: DeployedZooKeeper;
  let lastPod: string;
  beforeAll(async () => {
    node = await startKubernetes(ensembles);
    zk = await deployZooKeeper(node, { namespace: 'prod', heapMb: 256, config: ['snapCount=200'] });
    lastPod = await forwardPort(node, { namespace: 'prod', pod: zk.pods[2] ?? '' }, ensembles);
  });

  it('has every acknowledged write, although the servers keep writing snapshots', async () => {
    const { backup } = await backUpUnderWrites(lastPod, ['--kube', 'prod'], { env: node.env });
    expect(backup).toMatchObject({ znodes: expect.any(Number) as number, external: { skippedCheck: null } });
  });

  it('needs no engine', async () => {
    const env = { ...node.env, ...withoutEngine() };
    const { backup } = await backUpUnderWrites(lastPod, ['--kube', 'prod'], { env });
    expect(backup).toMatchObject({ znodes: null, external: { skippedCheck: { check: 'load' } } });
    const history = await zkd(['znode', 'history', '/', '--recursive', '--backup', file], { env });
    expect(history).toMatchObject({ exitCode: 0 });
  });

  it('names the permission that a limited Role is missing', async () => {
    const rules = [
      { apiGroups: ['apps'], resources: ['statefulsets'], verbs: ['get', 'list'] },
      { apiGroups: [''], resources: ['pods', 'pods/portforward'], verbs: ['get', 'create'] },
    ];
    const env = await createServiceAccount(node, { namespace: 'prod', name: 'without-exec', rules });
    const expected = { exitCode: 11, code: 'denied', messageParts: ['pods/exec'] };
    await expectFailure(['cluster', 'backup', file, '--kube', 'prod'], expected, { env });
  });

  it('continues with another pod if its source is deleted', async () => {
    const session = await openSession({ servers: parseConnectString(lastPod).servers, timeoutMs: 60_000 });
    const names = Array.from({ length: 60 }, (_, index) => `large-${index}`);
    for (const name of names) await session.create(`/${name}`, randomBytes(900_000));
    await session.close();

    const child = startZkd(['cluster', 'backup', file, '--kube', 'prod', '--no-verify', '--json'], { env: node.env });
    // The unfinished file appears when the copy starts. zkd stays stopped until the pod is gone.
    await expect.poll(() => readdir(folder), { timeout: 60_000, interval: 5 }).toHaveLength(1);
    child.kill('SIGSTOP');
    try {
      await node.kubectl('delete', 'pod', '--namespace=prod', zk.pods[0] ?? '', '--grace-period=1');
      await zk.waitUntilServing();
    } finally {
      child.kill('SIGCONT');
    }
    const { exitCode, stdout, stderr } = resultOf(await child);
    expect(exitCode, stdout + stderr).toBe(0);
    expect(stderr).toContain(`${zk.pods[0]}:2181 cannot be backed up`);
    expect((JSON.parse(stdout) as BackupOutcome).backup.external?.server).toBe(`${zk.pods[1]}:2181`);
    expect(await readdir(folder)).toEqual(['zk.tar.gz']);
    expect(await restoreLocally()).toEqual(expect.arrayContaining(names));
    await node.kubectl('delete', 'statefulset', '--namespace=prod', zk.name);
  });

  it('works with servers that require TLS and a login, and allow only srvr', async () => {
    const config = ['4lw.commands.whitelist=srvr', 'enforce.auth.enabled=true', 'enforce.auth.schemes=digest'];
    const { tls } = await deployZooKeeper(node, { namespace: 'strict', size: 1, tls: 'only', config });
    const keys = ['--tls-ca', tls.ca, '--tls-cert', tls.cert, '--tls-key', tls.key];
    expect((await backUp([file, '--kube', 'strict', ...keys], { env: node.env })).backup.znodes).toBeGreaterThan(0);
  });

  it('keeps the last backup before the ensemble lost its volume, although the zxid has caught up', async () => {
    const cache = await deployZooKeeper(node, { namespace: 'cache', size: 1, storage: 'emptyDir' });
    const options = { env: { ...node.env, ...withoutEngine() } };
    const nightly = ['--kube', 'cache', '--dir', folder, '--keep', '1'];
    await succeed(['znode', 'create', '/app', '--kube', 'cache'], options);
    const good = await backUp(nightly, options);
    await node.kubectl('delete', 'pod', '--namespace=cache', cache.pods[0] ?? '', '--grace-period=1');
    await cache.waitUntilServing();
    await succeed(['znode', 'create', '/app/with/more/znodes', '--parents', '--kube', 'cache'], options);
    const { backup, removed, kept } = await backUp(nightly, options);
    expect(BigInt(backup.zxid)).toBeGreaterThan(BigInt(good.backup.zxid));
    expect(removed).toEqual([]);
    expect(kept.map((old) => join(folder, old.file))).toEqual([good.file]);
  });
});

describe('a backup through ssh', { tags: ['sshd', 'root'] }, () => {
  let ssh: SshHosts;
  const flags = (execVia = ssh.execVia): string[] => ['--connect', ssh.connect, '--exec-via', execVia];
  beforeAll(async () => {
    ssh = await startSshHosts(ensembles);
  });

  it('has every acknowledged write', async () => {
    await backUpUnderWrites(ssh.connect, flags(ssh.execViaSudo));
  });

  it("says which user the shell needs if it may not read the servers' files", async () => {
    const expected = { exitCode: 1, code: 'failure', messageParts: ['cannot read its files'] };
    const { suggestions } = await expectFailure(['cluster', 'backup', file, ...flags(ssh.execViaGuest)], expected);
    expect(suggestions.join()).toContain('sudo -n -u zookeeper');
  });

  it('is not made from a server that has lost its quorum, but still reports its role', async () => {
    const [survivor, ...others] = ssh.hosts;
    await docker('pause', ...others.map(({ container }) => container));
    const args = ['cluster', 'backup', file, '--connect', `${survivor?.address}:2181`, '--exec-via', ssh.execVia];
    const { exitCode, stderr } = await zkd([...args, '--timeout', '2s']);
    expect(exitCode).not.toBe(0);
    expect(stderr).toContain('did not get a test write committed');
    expect(await readdir(folder)).toEqual([]);
  });
});
