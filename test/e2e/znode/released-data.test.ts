/**
 * Data that the releases stored in ZooKeeper, containers and files: the current zkd reads all of it. Samples:
 * test/released.
 */
import { once } from 'node:events';
import { access, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { beforeAll, describe, expect, it } from 'vitest';
import type { BalancerSummary, SyncedBalancer } from '../../../src/services/balancer/index.js';
import type { TargetStatus } from '../../../src/services/configuration/index.js';
import type { ElectionState, LockState } from '../../../src/services/recipes/index.js';
import type { Registration } from '../../../src/services/registry/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { isSince, releasesWith, type Release } from '../../released/releases.js';
import {
  ALICE,
  readSample,
  recreateContainer,
  recreateFolder,
  recreateZnodes,
  samplePath,
  type RecreatedTree,
  type SampleContainer,
} from '../../released/samples.js';
import { testedWith } from '../../released/tested-releases.js';
import { freePort } from '../../support/free-port.js';
import { isSoak, itInSoak } from '../../support/run/long-forms.js';
import { docker, failureOf, run, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { followZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

/** v4 is the first release that has every kind of data in this file. */
const TESTED: readonly Release[] = isSoak ? releasesWith('znodes.jsonl') : ['v4'];

describe.each(TESTED)('what %s has stored:', (release) => {
  const ensembles = useEnsembles();
  let cluster: Cluster;
  let connectOptions: Required<Pick<ZkdOptions, 'env'>>;
  let session: ZooKeeperSession;
  let tree: RecreatedTree;
  let folder: string;
  /** The container that files were delivered to. */
  let delivered: string;
  /** The address of the `web` instance. No container has it, and it is not loopback, which a balancer would skip. */
  let address: string;
  beforeAll(async () => {
    ({ cluster } = await ensembles.share());
    const { engine } = ensembles;
    const words = { oldone: cluster.name };
    connectOptions = { env: { ZKD_CLUSTER: cluster.name, ZKD_AUTH: `digest:${ALICE}` } };
    delivered = `${cluster.name}-conf-1`;
    ensembles.defer(() => docker('rm', '--force', '--volumes', delivered));
    const containerId = await recreateContainer(engine, readSample(`${release}/delivered.json`, words));
    const own = (await engine.findContainer(containerId))?.networks[0]?.address ?? '';
    address = own.replace(/\d+$/, '254');

    // The delivered files belong to a container of this engine. All other containers are on an unreachable one.
    const { id: engineId } = await engine.identify();
    const ownTarget = (line: string): string =>
      line.startsWith('{"path":"/zkd/config/targets/')
        ? line
            .replaceAll('00000000-0000-4000-8000-000000000001', engineId)
            .replace(/(?<="containerId\\":\\")[0-9a-f]{64}/, containerId)
        : line;
    const lines =
      `${readSample(`${release}/znodes.jsonl`, { ...words, '127.0.9.3': address })}${readSample(`${release}/znodes-large.jsonl.gz`, words)}`
        .split('\n')
        .map(ownTarget);
    const { servers } = parseConnectString(cluster.connect);
    const credential = (await docker('exec', `zkd-${cluster.name}-1`, 'cat', '/conf/zkd-super')).trim();
    tree = await recreateZnodes({ servers, credential }, lines);
    ensembles.defer(() => tree.close());
    session = await openSession({ servers, auth: [{ scheme: 'digest', credential }] });
    ensembles.defer(() => session.close());

    folder = await mkdtemp(join(tmpdir(), 'zkd-released-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
    await recreateFolder(folder, readSample(`${release}/files.json`));
  });

  /** The values of the large change are a word and 100,000 dots. */
  const withoutDots = (value: string | Buffer): string => value.toString().replace(/\.{100000}$/, '');
  const json = (data: Uint8Array): unknown => JSON.parse(Buffer.from(data).toString());

  it('registered instances are listed with all their fields, and resolve continues its round robin', async () => {
    const { containers } = await succeed<{ containers: readonly Registration[] }>(['containers', 'ls'], connectOptions);
    const [owner] = (await session.children('/docker/api')).children;
    const { ephemeralOwner } = (await session.exists(`/docker/api/${owner}`)) ?? {};
    const container = (name: string) => ({
      name: `${cluster.name}-${name}`,
      image: 'zkd/haproxy:2.6',
      host: 'machine.example',
    });
    expect(containers).toMatchObject([
      {
        service: 'api',
        format: 'curator',
        port: 8080,
        tags: ['blue'],
        session: ephemeralOwner,
        usable: true,
        container: container('api-1'),
      },
      {
        service: 'shop',
        id: 'shop-1',
        format: 'spring',
        metadata: { zone: 'b' },
        session: null,
        usable: true,
        container: container('shop-1'),
      },
      {
        service: 'web',
        id: 'web-1',
        format: 'curator',
        address,
        port: 80,
        tags: ['blue'],
        metadata: { zone: 'a' },
        weight: 2,
        session: null,
        usable: true,
        container: container('web-1'),
      },
    ]);
    expect(await zkd(['containers', 'resolve', 'web'], connectOptions)).toMatchObject({
      exitCode: 0,
      stdout: `${address}:80`,
    });
    expect((await session.exists('/zkd/round-robin/%2Fdocker%2Fweb'))?.version).toBe(4);
    if (!isSince(release, 'v7')) return;

    await succeed(['containers', 'resolve', 'web', '--tag', 'blue'], connectOptions);
    expect((await session.exists('/zkd/round-robin/%2Fdocker%2Fweb%2Fblue'))?.version).toBe(2);
  });

  it('a balancer is listed with its held servers, synchronized, changed and removed', async () => {
    const name = `${cluster.name}-lb`;
    const port = await freePort();
    ensembles.defer(() => docker('rm', '--force', '--volumes', name));
    const sample = readSample(`${release}/balancer.json`, {
      oldone: cluster.name,
      28131: String(port),
      '127.0.9.3': address,
    });
    // A balancer that starts leaves out servers whose containers it does not find, and these have none here.
    const running = sample.replaceAll(/# container s\d \w+\\n/g, '');
    // Its two servers vanished two minutes ago, which is longer than they are held.
    await recreateContainer(ensembles.engine, running.replaceAll(/(?<="since\\":)\d+/g, String(Date.now() - 120_000)));
    const find = async (): Promise<BalancerSummary | undefined> => {
      const { balancers } = await succeed<{ balancers: readonly BalancerSummary[] }>(['lb', 'ls'], connectOptions);
      return balancers.find((balancer) => balancer.name === name && balancer.total !== null);
    };
    const publish = `127.0.0.1:${port}`;
    expect(await retryUntil(find, { timeoutMs: 30_000, intervalMs: 200 })).toMatchObject({
      service: 'web',
      publish,
      network: `zkd-${cluster.name}`,
      registry: cluster.name,
      root: '/docker',
      image: 'zkd/haproxy:2.6',
      mode: 'http',
      checkPath: '/health',
      holdMs: 60_000,
      slots: 8,
      total: 3,
      held: 2,
    });
    const synced = await succeed<{ balancers: readonly SyncedBalancer[] }>(['lb', 'sync', name], connectOptions);
    expect(synced.balancers).toMatchObject([
      { name, servers: { removed: ['127.0.9.4:80', '127.0.9.5:80'], held: [], servers: 1 } },
    ]);
    expect(
      await succeed(['lb', 'up', 'web', '--no-agent', '--name', name, '--hold', '2m'], connectOptions),
    ).toMatchObject({
      changed: true,
      balancer: { publish, checkPath: '/health', slots: 8, holdMs: 120_000 },
    });
    await succeed(['lb', 'rm', name, '--force'], connectOptions);
    expect(await ensembles.engine.findContainer(name)).toBeUndefined();
  });

  it('delivered files are recognized: one is up to date, and one that fails its check is rolled back', async () => {
    const target = (path: string): string[] => ['config', 'sync', 'app', '--target', `${delivered}:${path}`];
    const { targets } = (await run(['config', 'status'], connectOptions)).document as {
      readonly targets: readonly TargetStatus[];
    };
    expect(targets).toMatchObject([
      { container: delivered, path: '/srv/app.env', inStep: true, problem: null, by: { host: 'machine.example' } },
      { container: delivered, path: '/srv/late.env', inStep: false, applied: null },
    ]);
    expect(await succeed([...target('/srv/app.env'), '--exec', 'true'], connectOptions)).toMatchObject({
      containers: [{ outcome: 'unchanged' }],
    });
    expect((await run([...target('/srv/late.env'), '--exec', 'false'], connectOptions)).exitCode).toBe(9);
    expect((await ensembles.engine.readFile(delivered, '/srv/late.env'))?.toString()).toBe('before\n');
  });

  it('a rendered file is up to date, and its pending --exec command is run', async () => {
    const out = join(folder, 'app.conf');
    const after = ['--exec', `touch ${folder}/told`];
    expect(
      await succeed(['config', 'render', join(folder, 'app.hbs'), '--out', out, ...after], connectOptions),
    ).toMatchObject({
      changed: false,
    });
    await access(join(folder, 'told'));
    expect(await readdir(folder)).not.toContain('.app.conf.zkd-due');
  });

  it('committed keys are read, and the next change completes their write and clears the staged data', async () => {
    expect(await succeed(['config', 'diff', join(folder, 'app.yaml')], connectOptions)).toEqual({ different: [] });
    expect((await zkd(['config', 'get', 'app/secret.password'], connectOptions)).stdout).toBe('not-a-secret');
    const state = '/zkd/config/roots/config';
    const before = json((await session.get(state)).data) as {
      readonly revision: number;
      readonly recent: readonly unknown[];
    };
    expect(withoutDots((await zkd(['config', 'get', 'shop/key-0'], connectOptions)).stdout)).toMatch(/^decided-\d$/);
    expect(withoutDots((await session.get('/config/shop/key-9')).data)).toBe('first');

    await succeed(['config', 'set', 'app/size', 'large'], connectOptions);
    const root = '/config/shop';
    const closed = '/config/shop/closed';
    const nodes = [
      ...[0, 1, 2, 3, 4, 6, 7, 8, 9, 10].map((key) => `${root}/key-${key}`),
      `${closed}/key-5`,
      `${closed}/key-11`,
    ];
    for (const node of nodes) expect(withoutDots((await session.get(node)).data), node).toMatch(/^decided-\d$/);
    const { revision, pending, recent } = json((await session.get(state)).data) as typeof before & {
      readonly pending: string | null;
    };
    expect({ revision, pending }).toEqual({ revision: before.revision + 1, pending: null });
    expect(recent.slice(1)).toEqual(before.recent);
    expect((await session.children('/zkd/config/staged')).children).toEqual([]);
  });

  it('holders and waiters of each recipe are recognized, and new contenders queue behind them', async () => {
    const { locks } = await succeed<{ locks: readonly LockState[] }>(['lock', 'ls', '/locks'], connectOptions);
    const shown = locks.map(({ path, recipe, capacity, holders, waiters }) => [
      path,
      recipe,
      capacity,
      holders.length,
      waiters.length,
    ]);
    expect(shown).toEqual([
      ['/locks/deploy', 'curator-mutex', 1, 1, 1],
      ['/locks/index', 'curator-read-write', null, 2, 1],
      ['/locks/slots', 'curator-semaphore', 2, 2, 1],
    ]);
    const { lock } = await succeed<{ lock: LockState }>(['lock', 'inspect', '/locks/deploy'], connectOptions);
    const [first, second] = (await session.children('/locks/deploy')).children.toSorted((a, b) =>
      a.slice(-10) < b.slice(-10) ? -1 : 1,
    );
    const sessions = Array.from(tree.sessions.values(), ({ id }) => id);
    expect(lock).toMatchObject({
      holders: [
        {
          node: `/locks/deploy/${first}`,
          mode: 'exclusive',
          data: expect.stringContaining('machine.example') as string,
        },
      ],
      waiters: [{ node: `/locks/deploy/${second}`, position: 1, waitsFor: [`/locks/deploy/${first}`] }],
    });
    expect(sessions).toContain(lock.holders[0]?.session);
    const { election } = await succeed<{ election: ElectionState }>(
      ['leader', 'inspect', '/leaders/scheduler'],
      connectOptions,
    );
    expect(election).toMatchObject({
      recipe: 'curator-latch',
      leader: { mode: 'leader', sequence: 0, data: expect.stringContaining('machine.example') as string },
      candidates: [{ sequence: 1 }],
    });

    const newcomers: readonly (readonly [before: number, ...args: string[]])[] = [
      [2, 'lock', 'hold', '/locks/deploy', '--no-wait'],
      [1, 'lock', 'hold', '/locks/index', '--no-wait', '--mode', 'read'],
      [3, 'lock', 'hold', '/locks/index', '--no-wait', '--mode', 'write'],
      [3, 'lock', 'hold', '/locks/slots', '--no-wait', '--permits', '2'],
      [2, 'leader', 'run', '/leaders/scheduler', '--no-wait', '--json', '--', 'true'],
    ];
    for (const [before, ...args] of newcomers) {
      const result = args.includes('--json') ? await zkd(args, connectOptions) : await run(args, connectOptions);
      expect(failureOf(result), args.join(' ')).toMatchObject({ exitCode: 7, details: { reason: 'held', before } });
    }
  });

  it('an export is imported completely', async () => {
    const file = samplePath(`${release}/export.jsonl`);
    await succeed(['znode', 'import', file, '/imported'], connectOptions);
    expect((await session.get('/imported')).data.toString()).toBe('the application');
    expect((await session.get('/imported/a/b')).data.toString()).toBe('zwölf\n');
    expect([...(await session.get('/imported/binary')).data]).toEqual([0, 1, 254, 255]);
    expect((await session.get('/imported/closed')).data.toString()).toBe('for alice');
    expect((await session.getAcl('/imported/closed')).acl).toMatchObject([
      { scheme: 'digest', id: expect.stringMatching(/^alice:/) as string },
    ]);
    expect((await session.children('/imported')).children).toEqual(['a', 'binary', 'closed']);
  });

  // The first release had none of the following.
  if (release === 'v1') return;

  it('a minimum hold blocks other contenders until it expires', async () => {
    const { mtime = '' } = (await session.exists('/jobs/nightly/zkd-hold-2147483647')) ?? {};
    const until = new Date(Date.parse(mtime) + 3_600_000).toISOString();
    const failure = failureOf(await run(['lock', 'hold', '/jobs/nightly', '--no-wait'], connectOptions));
    expect(failure).toMatchObject({ exitCode: 7, details: { reason: 'held', until } });
  });

  itInSoak('a balancer keeps its certificate when its container is replaced', async () => {
    const name = `${cluster.name}-lb`;
    const port = await freePort();
    const other = await freePort();
    ensembles.defer(() => docker('rm', '--force', '--volumes', name));
    const words = { oldone: cluster.name, 28131: String(port), '127.0.9.3': address };
    const sample = readSample(`${release}/tls-balancer.json`, words);
    await recreateContainer(ensembles.engine, sample);
    expect(
      await succeed(['lb', 'up', 'web', '--no-agent', '--name', name, '--publish', String(other)], connectOptions),
    ).toMatchObject({
      balancer: { certificate: { names: ['127.0.0.1'] } },
    });
    const ca = /-+BEGIN CERTIFICATE.*?END CERTIFICATE-+/.exec(sample)?.[0].replaceAll('\\n', '\n');
    const socket = connect({ host: '127.0.0.1', port: other, ca });
    await once(socket, 'secureConnect');
    expect(socket.getPeerCertificate().subject.CN).toBe('not-a-secret');
    socket.destroy();
  });

  if (!isSince(release, 'v4')) return;

  it('a move that was killed blocks another move to its target, and is finished', async () => {
    await session.create('/moving/other', Buffer.alloc(0));
    const other = await run(['znode', 'mv', '/moving/other', '/moving/to', '--yes'], connectOptions);
    expect(failureOf(other)).toMatchObject({ exitCode: 4, details: { path: '/moving/to.zkd-move' } });

    const move = ['znode', 'mv', '/moving/from', '/moving/to', '--yes'];
    expect(await succeed(move, connectOptions)).toMatchObject({ reason: 'unfinished' });
    expect((await session.children('/moving')).children.toSorted()).toEqual(['other', 'to']);
    expect((await session.children('/moving/to')).children).toHaveLength(40);
    expect((await session.get('/moving/to')).data.toString()).toBe('the root');
  });
});

describe.each(testedWith('rejection-znodes.jsonl'))('files that %s has delivered from two prefixes', (release) => {
  const ensembles = useEnsembles();
  let options: Required<Pick<ZkdOptions, 'env'>>;
  let named: string;
  let instance: string;
  let recreateTree: (lines: readonly string[]) => Promise<RecreatedTree>;
  let readLines: (file: string) => string[];
  beforeAll(async () => {
    const { cluster } = await ensembles.share();
    const { engine } = ensembles;
    options = { env: { ZKD_CLUSTER: cluster.name } };
    named = `${cluster.name}-named`;
    instance = `${cluster.name}-instance`;
    const identity = await engine.identify();
    const words: Record<string, string> = {
      oldrejected: cluster.name,
      '00000000-0000-4000-8000-000000000001': identity.id,
      'machine.example': identity.name,
    };
    for (const sample of JSON.parse(readSample(`${release}/rejecting-containers.json`, words)) as SampleContainer[]) {
      ensembles.defer(() => docker('rm', '--force', '--volumes', sample.name));
      const id = await recreateContainer(engine, JSON.stringify(sample));
      words[`short-id(${sample.name})`] = id.slice(0, 12);
      words[`id-of(${sample.name})`] = id;
    }
    const { servers } = parseConnectString(cluster.connect);
    const credential = (await docker('exec', `zkd-${cluster.name}-1`, 'cat', '/conf/zkd-super')).trim();
    recreateTree = (lines) => recreateZnodes({ servers, credential }, lines);
    readLines = (file) => readSample(file, words).split('\n');
    await recreateTree(readLines(`${release}/rejection-znodes.jsonl`));
  });

  async function readTargets(exitCode: number): Promise<Record<string, TargetStatus>> {
    const result = await run(['config', 'status'], options);
    expect(result.exitCode, result.stderr).toBe(exitCode);
    const { targets } = result.document as { readonly targets: readonly TargetStatus[] };
    return Object.fromEntries(targets.map((target) => [target.container, target]));
  }

  it('keep their rejections, so that a watcher does not try the value again', async () => {
    const rejectedBy = (container: string) => ({ inStep: false, rejected: { container } });
    expect(await readTargets(10)).toMatchObject({ [named]: rejectedBy(named), [instance]: rejectedBy(instance) });

    // These containers have no health check, so only the stored rejection keeps the value away from them.
    const selections = {
      [named]: ['--target', `${named}:/srv/app.env`],
      [instance]: ['--service', 'paint', '--path', '/srv/app.env'],
    };
    for (const [container, flags] of Object.entries(selections)) {
      const watcher = followZkd(['config', 'sync', 'paint', 'paint,live', ...flags, '--restart', '--watch'], options);
      await watcher.waitForOutput(`rejected by ${container}`);
      expect((await ensembles.engine.readFile(container, '/srv/app.env'))?.toString()).toContain('COLOR=blue');
    }
  });

  it('are up to date once the rejected value is reverted', async () => {
    await succeed(['config', 'set', 'paint,live/color', 'blue'], options);
    expect(await readTargets(0)).toMatchObject({ [named]: { inStep: true }, [instance]: { inStep: true } });
  });

  it.each(testedWith('lease-znodes.jsonl'))('get another file only after %s has released its lease', async (holder) => {
    const name = `leased-by-${holder}.env`;
    const path = `/srv/${name}`;
    const lines = readLines(`${holder}/lease-znodes.jsonl`)
      .filter((line) => line.includes('leased.env'))
      .map((line) => line.replace('leased.env', name));
    const lease = await recreateTree(lines.map((line) => line.replace('"path":"', '"path":"/zkd/config/deliveries')));
    ensembles.defer(() => lease.close());
    const delivery = followZkd(
      ['config', 'sync', 'paint', '--service', 'paint', '--path', path, '--exec', 'true'],
      options,
    );
    await delivery.waitForOutput('process 99999999');
    const readDelivered = async () => (await ensembles.engine.readFile(instance, path))?.toString();
    expect(await readDelivered()).toBeUndefined();

    await lease.close();
    await expect.poll(readDelivered, { timeout: 60_000, interval: 250 }).toContain('COLOR=red');
  });
});
