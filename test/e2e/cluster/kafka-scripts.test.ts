/** The scripts in docs/examples/kafka, on a real ZooKeeper and on brokers' folders that are written by hand. */
// @module-tag kafka
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { writeLogDir, type ReplicaFiles } from '../../support/kafka-folders.js';
import { ZKD } from '../../support/machines/machine.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { KAFKA_SCRIPTS } from '../../support/scenarios/kafka-page.js';
import { zkd } from '../../support/zkd.js';

const ORDERS = { 'orders-0': { epochs: [0] } };
const ALTER = 'kafka-configs.sh "$@" --alter --entity-type topics --entity-name';
const STATE = '/brokers/topics/orders/partitions/0/state';

const ensembles = useEnsembles();
let connect: string;
let folder: string;
let chroot: string;

const set = (path: string, value: unknown): Promise<unknown> =>
  succeed(['znode', 'set', chroot + path, JSON.stringify(value), '--parents', '--connect', connect]);

/** Returns the value of a znode, or undefined if it does not exist. */
async function get(path: string): Promise<unknown> {
  const { exitCode, stdout } = await zkd(['znode', 'get', chroot + path, '--connect', connect]);
  return exitCode === 3 ? undefined : JSON.parse(stdout);
}

/** Returns all znodes with their versions. */
async function exportTree(): Promise<string[]> {
  const { stdout } = await zkd(['znode', 'export', chroot, '--connect', connect]);
  return stdout.split('\n').filter((line) => line.startsWith('{"path"'));
}

function runScript(script: string, args: readonly string[]) {
  const env = { PATH: `${folder}:${process.env['PATH']}`, ZKD_CONNECT: connect };
  return execa('python3', [join(KAFKA_SCRIPTS, script), ...args], { cwd: folder, env, reject: false });
}

/** Writes and lists one folder for each broker, starting with broker 1. */
async function listBrokers(...brokers: Record<string, ReplicaFiles>[]): Promise<void> {
  for (const [index, replicas] of brokers.entries()) {
    const logDir = join(folder, `kafka${index + 1}`);
    await writeLogDir(logDir, index + 1, replicas);
    await writeFile(`${logDir}.json`, (await runScript('list-partitions.py', [logDir])).stdout);
  }
}

async function runReconcile(flags: readonly string[]) {
  const listings = (await readdir(folder)).filter((name) => name.endsWith('.json'));
  return runScript('reconcile.py', ['--chroot', chroot, ...flags, ...listings, '--', '--connect', connect]);
}

async function reconcile(...flags: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runReconcile(flags);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

async function expectRejection(reason: string, ...flags: string[]): Promise<void> {
  const before = await exportTree();
  expect(await runReconcile(flags)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) as string });
  expect(await exportTree()).toEqual(before);
}

beforeAll(async () => {
  connect = (await ensembles.share()).cluster.connect;
});

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-kafka-scripts-'));
  chroot = `/${basename(folder)}`;
  await writeFile(join(folder, 'zkd'), `#!/bin/sh\nexec ${ZKD} "$@"\n`, { mode: 0o755 });
  await set('/cluster/id', { version: '1', id: 'shop' });
  await set('/brokers/topics/orders', { version: 3, topic_id: 'first-id', partitions: { 0: [1, 2] } });
});

afterEach(() => rm(folder, { recursive: true }));

describe('reconcile.py', () => {
  it('changes nothing in a dry run and in a second run, and keeps the settings from before the first', async () => {
    await set('/config/topics/orders', { version: 1, config: { 'retention.ms': '5000' } });
    await listBrokers(ORDERS, ORDERS);
    const restored = await exportTree();
    expect(await reconcile('--dry-run')).toContain('orders-0: replicas [1, 2], in sync [1, 2]');
    expect(await exportTree()).toEqual(restored);
    await reconcile();
    const corrected = await exportTree();
    await reconcile();
    expect(await exportTree()).toEqual(corrected);
    expect(await get('/config/topics/orders')).toMatchObject({ config: { 'retention.ms': String(2n ** 63n - 2n) } });
    expect(await readFile(join(folder, 'release-topics.sh'), 'utf8')).toContain('--add-config retention.ms=5000 ');
  });

  itInSoak(
    'elects the replica with the latest messages, and warns about a longer one of an earlier leader',
    async () => {
      await set('/controller_epoch', 4);
      await listBrokers(
        { 'orders-0': { epochs: [0, 0, 0, 0], emptyEpoch: 7 } },
        { 'orders-0': { epochs: [0, 2, 2], isTorn: true } },
        { 'orders-0': { epochs: [0, 2, 2], producerId: 5_000_000_000 } },
      );
      expect(await reconcile()).toContain('WARNING: broker 1 will discard');
      expect(await get(STATE)).toEqual({ version: 1, leader: 3, isr: [3], leader_epoch: 1007, controller_epoch: 4 });
      expect(await get('/latest_producer_id_block')).toMatchObject({ block_start: '6000000000' });
    },
  );

  itInSoak('cancels old requests, and replaces a topic that was created again with fewer partitions', async () => {
    await set('/brokers/topics/orders', { version: 3, topic_id: 'first-id', partitions: { 0: [1], 1: [1] } });
    const outdated = ['/admin/delete_topics/orders', '/admin/reassign_partitions', STATE.replace('0', '1')];
    for (const path of outdated) await set(path, {});
    await writeFile(join(folder, 'release-topics.sh'), `${ALTER} removed\n`);
    await set('/config/topics/orders', { version: 1, config: { 'retention.ms': '5000' } });
    const leftovers = { 'orders-1.0a1b-delete': { epochs: [9] }, 'orders-0.0a1b-future': { epochs: [9] } };
    await listBrokers(leftovers, { 'orders-0': { topicId: 'second-id', epochs: [0] } });
    expect(await reconcile()).toContain('the replaced topic: retention.ms=5000');
    const topic = { topic_id: 'second-id', partitions: { 0: [2] }, adding_replicas: {}, removing_replicas: {} };
    expect(await get('/brokers/topics/orders')).toEqual({ version: 3, ...topic });
    for (const path of outdated) expect(await get(path), path).toBeUndefined();
    const releases = await readFile(join(folder, 'release-topics.sh'), 'utf8');
    expect(releases).toMatch(/^# .* orders --add-config retention.ms=5000 --delete-config retention.bytes,/m);
    expect(releases).not.toContain('removed');
  });

  it('spreads the preferred leaders of a rebuilt topic, and keeps a lagging replica out of sync', async () => {
    const later = (epochs: number[]) => ({ 'later-0': { epochs }, 'later-1': { epochs } });
    await listBrokers({ ...ORDERS, ...later([0, 0]) }, { ...ORDERS, ...later([0]) });
    const plan = await reconcile('--dry-run');
    expect(plan).toContain('later-0: replicas [1, 2], in sync [1],');
    expect(plan).toContain('later-1: replicas [2, 1], in sync [1],');
    expect(plan).toContain('orders-0: replicas [1, 2]');
  });

  it("keeps the settings of a topic with another id, and protects Kafka's own topics", async () => {
    await set('/config/topics/orders', { version: 1, config: { 'max.message.bytes': '9' } });
    await set('/config/topics/__consumer_offsets', { version: 1, config: { 'cleanup.policy': 'compact' } });
    const replica = { topicId: 'second-id', epochs: [0] };
    const replicas = { 'orders-0': replica, '__consumer_offsets-0': replica, '__transaction_state-0': replica };
    await listBrokers(replicas, replicas);
    await reconcile();
    const expected = {
      orders: { 'max.message.bytes': '9' },
      __consumer_offsets: { 'unclean.leader.election.enable': 'false' },
      __transaction_state: { 'min.insync.replicas': '2' },
    };
    for (const [topic, config] of Object.entries(expected))
      expect(await get(`/config/topics/${topic}`)).toMatchObject({ config });
  });

  it('continues with the listings and the release-topics.sh of 0.7.0', async () => {
    const progress = { endOffset: 1, lastMessageEpoch: 0, maxEpoch: 0, maxProducerId: -1 };
    const replicas = [{ topic: 'orders', partition: 0, topicId: 'first-id', ...progress }];
    await writeFile(join(folder, '1.json'), JSON.stringify({ broker: 1, clusterId: 'shop', listedAt: 1, replicas }));
    const line = `${ALTER} orders --add-config retention.ms=5000 --delete-config min.compaction.lag.ms\n`;
    await writeFile(join(folder, 'release-topics.sh'), `# Correct the values\nset -e\n${line}`);
    await set('/config/topics/orders', { version: 1, config: { 'min.compaction.lag.ms': String(2n ** 63n - 1n) } });
    await reconcile('--without-broker', '2');
    expect(await readFile(join(folder, 'release-topics.sh'), 'utf8')).toContain(`\n${line}`);
  });

  itInSoak('follows a move without topic ids if the folders share messages', async () => {
    const moved = { 'orders-0': { topicId: null, epochs: [0, 1] } };
    await listBrokers({}, { 'orders-0': { topicId: null, epochs: [0] } }, moved);
    expect(await reconcile('--dry-run')).toContain('replicas [2, 3], in sync [3]');
  });

  itInSoak('gives new znodes the ACL of their parent', async () => {
    await succeed([
      'znode',
      'acl',
      'set',
      `${chroot}/brokers/topics/orders`,
      'ip:0.0.0.0/0:cdrwa',
      '--yes',
      '--connect',
      connect,
    ]);
    await listBrokers(ORDERS, ORDERS);
    await reconcile();
    expect((await exportTree()).find((line) => line.includes(STATE))).toContain('0.0.0.0/0');
  });
});

describe('the output of reconcile.py', () => {
  it('names the ZooKeeper, and has a warning if only a variable selects it', async () => {
    await listBrokers(ORDERS, ORDERS);
    expect(await runReconcile(['--dry-run'])).toMatchObject({ exitCode: 0, stderr: '' });
    const { stdout, stderr } = await runScript('reconcile.py', ['--chroot', chroot, 'kafka1.json', 'kafka2.json']);
    const lines = stdout.split('\n');
    for (const text of [stderr, lines[0], lines.at(-1)]) expect(text).toContain(`${connect}, path ${chroot}`);
    expect(await get(STATE)).toBeDefined();
  });

  it.each([
    ['', false],
    ['y', true],
  ])('asks at a terminal about that ZooKeeper, and after "%s" changes it: %s', async (answer, isChanged) => {
    await listBrokers(ORDERS, ORDERS);
    const command = ['python3', join(KAFKA_SCRIPTS, 'reconcile.py'), '--chroot', chroot, 'kafka1.json', 'kafka2.json'];
    const env = { PATH: `${folder}:${process.env['PATH']}`, ZKD_CONNECT: connect };
    const inTerminal = ['-c', 'import pty, sys; pty.spawn(sys.argv[1:])', ...command];
    const { stdout } = await execa('python3', inTerminal, { cwd: folder, env, input: `${answer}\n` });
    expect(stdout).toContain(`Do the brokers use ${connect}`);
    expect((await get(STATE)) !== undefined).toBe(isChanged);
  });

  it('has one line for the partitions of __consumer_offsets, besides their warnings', async () => {
    const offsets = (epochs: number[]) => ({
      '__consumer_offsets-0': { epochs: [0] },
      '__consumer_offsets-1': { epochs },
    });
    await listBrokers({ ...ORDERS, ...offsets([0, 0, 0]) }, { ...ORDERS, ...offsets([0, 2]) });
    const plan = await reconcile('--dry-run');
    expect(plan).toContain('__consumer_offsets: new states for 2 partitions, 1 of them');
    expect(plan.match(/^__consumer_offsets-\d+: \w+/gm)).toEqual(['__consumer_offsets-1: WARNING']);
  });
});

describe('reconcile.py changes nothing', () => {
  it('while a broker is registered', async () => {
    await set('/brokers/ids/2', {});
    await listBrokers(ORDERS, ORDERS);
    await expectRejection('Registered: 2');
  });

  it('without the listing of a broker, until that broker is given up', async () => {
    await listBrokers(ORDERS);
    await expectRejection('--without-broker 2');
    await reconcile('--without-broker', '2');
    expect(await get('/brokers/topics/orders')).toMatchObject({ partitions: { 0: [1] } });
  });

  it('if an unassigned folder may be a leftover, until the user has chosen', async () => {
    await set('/brokers/topics/orders', { version: 2, partitions: { 0: [2] } });
    const leftover = { topicId: null, epochs: [0, 0], checksum: 7 };
    await listBrokers({ 'orders-0': leftover, 'orders-1': leftover }, { 'orders-0': { topicId: null, epochs: [0] } });
    await expectRejection('replicas [2]\n  broker 1: topic id none, leader epoch 0, end offset 2');
    await expectRejection('orders-1\n  ZooKeeper: no such partition', '--trust-zookeeper', 'orders-0');
    expect(await reconcile('--dry-run', '--trust-folders', 'orders-0,orders-1')).toContain('[2, 1], in sync [1]');
    await reconcile('--trust-zookeeper', 'orders-0,orders-1');
    expect(await get('/brokers/topics/orders')).toHaveProperty('partitions', { 0: [2] });
  });

  it('if the brokers got a new cluster id, until it may be set', async () => {
    await set('/cluster/id', { version: '1', id: 'earlier' });
    await listBrokers(ORDERS, ORDERS);
    await expectRejection('Pass --set-cluster-id');
    await reconcile('--set-cluster-id');
    expect(await get('/cluster/id')).toMatchObject({ id: 'shop' });
  });

  it('for Kafka 2.3, which stores no cluster id', async () => {
    await writeFile(join(folder, 'meta.properties'), 'version=0\nbroker.id=1\n');
    await writeFile(join(folder, '1.json'), (await runScript('list-partitions.py', [folder])).stdout);
    await expectRejection('need Kafka 2.4 to 3.9');
  });

  itInSoak('if no broker has the folder of a partition, until it may start empty', async () => {
    await listBrokers({ 'orders-1': { epochs: [0] } }, {});
    await expectRejection('No listing has orders-0');
    await reconcile('--allow-empty');
    expect(await get('/brokers/topics/orders')).toMatchObject({ partitions: { 0: [1, 2], 1: [1] } });
  });

  itInSoak('if Kafka has elected a controller since the listings', async () => {
    await listBrokers(ORDERS, ORDERS);
    await set('/controller_epoch', 5);
    await expectRejection('List the partitions of all brokers again');
  });

  itInSoak('in the znodes of another cluster', async () => {
    await set('/cluster/id', { version: '1', id: 'billing' });
    await listBrokers({ 'orders-0': { topicId: 'second-id', epochs: [0] } }, {});
    await expectRejection('belong to the cluster billing', '--set-cluster-id');
  });

  itInSoak('below a wrong chroot', async () => {
    chroot += '/brokers';
    await listBrokers(ORDERS, ORDERS);
    await expectRejection('Check --chroot');
  });

  itInSoak('if the folders of a topic have different ids', async () => {
    await listBrokers(ORDERS, { 'orders-0': { topicId: 'second-id', epochs: [0] } });
    await expectRejection('broker 2: topic id second-id');
  });

  itInSoak('during a migration to KRaft', async () => {
    await set('/migration', {});
    await listBrokers(ORDERS, ORDERS);
    await expectRejection('KRaft');
  });
});

it('list-partitions.py lists all folders of log.dirs, and fails if one is missing', async () => {
  await writeFile(join(folder, 'server.properties'), '#log.dirs=old\nlog.dirs = first, \\\n  second\n');
  await writeLogDir(join(folder, 'first'), 1, ORDERS);
  expect(await runScript('list-partitions.py', ['server.properties'])).toMatchObject({ exitCode: 1, stdout: '' });
  await writeLogDir(join(folder, 'second'), 1, { 'my-events-12': { epochs: [0, 0] } });
  const { stdout } = await runScript('list-partitions.py', ['server.properties']);
  const replicas = [{ topic: 'orders' }, { topic: 'my-events', partition: 12, endOffset: 2 }];
  expect(JSON.parse(stdout)).toMatchObject({ broker: 1, replicas });
});
