/** The warnings of the `znode` commands about applications that could lose their own data. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { formatHex } from '../../../../src/zookeeper/index.js';
import {
  below,
  CLICKHOUSE_ZNODES,
  collectionState,
  KAFKA_ZNODES,
  partitionState,
  producerIds,
  SOLR_ZNODES,
  topicSettings,
  type Znodes,
} from '../../../support/application-znodes.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { useLoggedTrees } from '../../../support/worlds/logged-tree.js';
import { CONNECT, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

useQuickTime();
const createTree = useLoggedTrees();
const ANY_APPLICATION = /Kafka|Solr|ClickHouse/;
const WAIT = 'Continuing in 10 seconds';
const TERMINAL = { tty: true, columns: 600, env: { NO_COLOR: '1' } };

function treeWith(znodes: Znodes) {
  const tree = createTree();
  for (const [path, data] of Object.entries(znodes)) tree.put(path, data);
  return tree;
}

function run(world: ZnodeWorld, line: string, options?: Parameters<ZnodeWorld['run']>[2]) {
  const [id = '', ...argv] = line.split(' ');
  return world.run(id, argv, options);
}

describe('a removal', () => {
  const installations = {
    ...below('/kafka', KAFKA_ZNODES),
    ...SOLR_ZNODES,
    ...below('/clickhouse', CLICKHOUSE_ZNODES),
    '/shop/collections/shoes/state.json': '{}',
    '/config/topics/news': 'of another program',
  };

  it.each([
    ['rm /collections/shop -r', 'Solr\'s metadata of collection "shop". A running Solr then deletes'],
    ['rm /collections/shop/state.json', 'Solr\'s metadata of collection "shop"'],
    ['mv /collections/shop /collections/store', 'Solr\'s metadata of collection "shop"'],
    ['find /collections --name state.json --delete', 'Solr\'s metadata of collection "shop"'],
    ['rm /kafka -r', 'Kafka\'s metadata of topic "orders" in /kafka and the producer ids'],
    ['rm /kafka/config/topics/orders', 'Kafka\'s metadata of topic "orders" in /kafka'],
    ['rm /clickhouse/events/log -r', "ClickHouse's metadata of the table in /clickhouse/events"],
  ])('with "%s" names what it endangers', async (line, text) => {
    const { stderr } = await run(treeWith(installations).world, `${line} --dry-run`);
    expect(stderr).toContain(`Warning: This removes ${text}`);
  });

  it.each(['rm /configs -r', 'rm /kafka/controller_epoch', 'rm /shop -r', 'rm /config -r', 'rm /collections/shop'])(
    'with "%s" endangers nothing',
    async (line) => {
      const { stderr } = await run(treeWith(installations).world, `${line} --dry-run`);
      expect(stderr).not.toMatch(ANY_APPLICATION);
    },
  );

  it.each([
    ['/kafka', '/brokers/topics/orders'],
    ['/kafka/brokers/topics', '/orders'],
  ])('recognizes the application from the chroot %s', async (chroot, path) => {
    const env = { ZKD_CONNECT: CONNECT + chroot };
    const { stderr } = await run(treeWith(installations).world, `rm ${path} -r --dry-run`, { env });
    expect(stderr).toContain('topic "orders" in /kafka');
  });

  it('warns before the question, and then does not wait', async () => {
    let stderr = '';
    let beforeQuestion = '';
    const answer = async () => {
      await Promise.resolve();
      beforeQuestion = stderr;
      return true;
    };
    const onOutput = (soFar: { stderr: string }) => void (stderr = soFar.stderr);
    await run(treeWith(SOLR_ZNODES).world, 'rm /collections -r', { ...TERMINAL, answer, onOutput });
    expect(beforeQuestion).toContain('Solr');
    expect(stderr).not.toContain(WAIT);
  });
});

describe('a command that asks no question', () => {
  const line = 'mv /collections/shop /old';

  it('waits ten seconds at a terminal', async () => {
    const tree = treeWith(SOLR_ZNODES);
    const startMs = Date.now();
    expect((await run(tree.world, line, TERMINAL)).stderr).toContain(WAIT);
    expect(Date.now() - startMs).toBeGreaterThanOrEqual(10_000);
    expect(tree.has('/old')).toBe(true);
  });

  it('changes nothing after Ctrl-C', async () => {
    const tree = treeWith(SOLR_ZNODES);
    let timer: NodeJS.Timeout | undefined;
    const onOutput = ({ stderr }: { stderr: string }) => {
      if (stderr.includes(WAIT)) timer ??= setTimeout(() => process.emit('SIGINT', 'SIGINT'), 9000);
    };
    expect(await run(tree.world, line, { ...TERMINAL, onOutput })).toMatchObject({ exitCode: 130 });
    expect(tree.has('/collections/shop/state.json')).toBe(true);
  });

  it.each([
    [' --yes', TERMINAL],
    [' --json', TERMINAL],
    [' --quiet', TERMINAL],
    [' --dry-run', TERMINAL],
    ['', {}],
  ])('warns, but does not wait, with "%s" and %j', async (flag, options) => {
    const startMs = Date.now();
    const { exitCode, stderr } = await run(treeWith(SOLR_ZNODES).world, line + flag, options);
    expect(exitCode).toBe(0);
    expect(stderr).toContain('Solr');
    expect(Date.now() - startMs).toBeLessThan(10_000);
  });
});

const STATE = '/brokers/topics/orders/partitions/0/state';
const SETTINGS = '/config/topics/orders';
const STATE_JSON = '/collections/shop/state.json';
const TERMS = '/collections/shop/terms/shard1';
const ORDERS = 'may set back Kafka\'s metadata of topic "orders"';
const SHOP = 'may set back Solr\'s metadata of collection "shop"';

/** Each row has a change since the restored state, and what the warning says about taking it back. */
const LATER_CHANGES: [string, string, string, string | undefined][] = [
  ['an election', STATE, partitionState(5, 2), ORDERS],
  ['an earlier restore', STATE, partitionState(3), undefined],
  ['a moved partition', '/brokers/topics/orders', '{"partitions":{"0":[2]}}', ORDERS],
  ['a new topic', '/brokers/topics/later', '{}', 'removes Kafka\'s metadata of topic "later"'],
  ['a longer retention', SETTINGS, topicSettings({ 'retention.ms': '-1' }), ORDERS],
  ['the default retention', SETTINGS, topicSettings({}), ORDERS],
  ['compaction', SETTINGS, topicSettings({ 'retention.ms': '86400000', 'cleanup.policy': 'compact' }), ORDERS],
  ['a shorter retention', SETTINGS, topicSettings({ 'retention.ms': '1000' }), undefined],
  ['new producers', '/latest_producer_id_block', producerIds(2999), "Kafka's metadata of the producer ids"],
  ['a moved replica', STATE_JSON, collectionState('shop', { core_node6: { node_name: 'b_solr' } }), SHOP],
  ['a stopped node', STATE_JSON, collectionState('shop', { core_node2: { node_name: 'a_solr' } }), undefined],
  ['a compressed state', STATE_JSON, 'x\u009c', SHOP],
  ['a lagging replica', TERMS, '{"core_node2":2,"core_node4":1}', SHOP],
  ['a recovered replica', TERMS, '{"core_node2":2,"core_node4":2}', undefined],
  ['a new collection', '/collections/later', '{}', 'removes Solr\'s metadata of collection "later"'],
  ['another configset', '/configs/shop', 'other', undefined],
  ['an insert', '/events/log/log-0000000001', '', "may set back ClickHouse's metadata of the table in /events"],
];

function expectWarning(stderr: string, text: string | undefined): void {
  if (text === undefined) expect(stderr).not.toMatch(/(Kafka|Solr|ClickHouse)'s metadata/);
  else expect(stderr).toContain(text);
}

describe.each(LATER_CHANGES)('taking back %s', (_, path, data, text) => {
  const znodes = { ...KAFKA_ZNODES, ...SOLR_ZNODES, ...CLICKHOUSE_ZNODES };

  it('with a restore warns only about a danger', async () => {
    const tree = treeWith(znodes);
    const before = formatHex(tree.zxid);
    tree.put(path, data);
    const { exitCode, stderr } = await tree.restore(`/ --before ${before} --prune --dry-run`);
    expect(exitCode).toBe(0);
    expectWarning(stderr, text);
  });

  it('with an import warns only about a danger, before it changes that znode', async () => {
    const tree = treeWith(znodes);
    const { stdout: input } = await run(tree.world, 'export /');
    tree.put(path, data);
    const revision = tree.znodes.tree.stat(path)?.mzxid;
    let revisionAtWarning: string | undefined;
    const onOutput = ({ stderr }: { stderr: string }) => {
      if (ANY_APPLICATION.test(stderr)) revisionAtWarning ??= tree.znodes.tree.stat(path)?.mzxid ?? 'removed';
    };
    const { exitCode, stderr } = await run(tree.world, 'import - --mode mirror --prune', { input, onOutput });
    expect(exitCode).toBe(0);
    expectWarning(stderr, text);
    expect(revisionAtWarning).toBe(text && revision);
    expect(tree.znodes.tree.stat(path)?.mzxid).not.toBe(revision);
  });
});

describe('a restore', () => {
  it('of a deleted topic from an earlier time may be older than the brokers', async () => {
    const tree = treeWith(KAFKA_ZNODES);
    const before = tree.remove('/brokers');
    expect((await tree.restore(`/brokers --before ${before} --dry-run`)).stderr).toContain(ORDERS);
  });

  it('or an import warns about a request to delete a topic that comes back, but its removal does not', async () => {
    const tree = treeWith({ ...KAFKA_ZNODES, '/admin/delete_topics/orders': '' });
    const { stdout: input } = await run(tree.world, 'export /admin');
    expectWarning((await run(tree.world, 'rm /admin -r --dry-run')).stderr, undefined);
    const before = tree.remove('/admin/delete_topics/orders');
    const warning = 'brings back a request that makes Kafka delete topic "orders"';
    expectWarning((await tree.restore(`/admin --before ${before} --dry-run`)).stderr, warning);
    expectWarning((await run(tree.world, 'import - --dry-run', { input })).stderr, warning);
  });

  it('of a deletion sets nothing back', async () => {
    const tree = treeWith(KAFKA_ZNODES);
    const { stderr } = await tree.undo(tree.remove('/brokers/topics/orders'), '/brokers');
    expect(stderr).not.toContain('set back');
  });

  it('without --prune endangers no later collection', async () => {
    const tree = treeWith(SOLR_ZNODES);
    const before = formatHex(tree.zxid);
    tree.put('/collections/later', '{}');
    expectWarning((await tree.restore(`/ --before ${before} --dry-run`)).stderr, undefined);
  });

  it("of a deletion warns about Kafka's request, however young the topic is", async () => {
    const tree = treeWith({ ...KAFKA_ZNODES, '/admin/delete_topics/orders': '' });
    const before = tree.remove('/brokers/topics/orders');
    tree.remove('/admin/delete_topics/orders');
    const { stderr } = await tree.restore(`/ --deleted --before ${before} --dry-run`);
    expect(stderr).toMatch(/delete_topics\/orders\. If that was a request/);
  });
});

describe('an import or a copy', () => {
  it('to a place without the application endangers nothing', async () => {
    const tree = treeWith(below('/kafka', KAFKA_ZNODES));
    const { stderr } = await run(tree.world, 'cp /kafka /copy');
    expectWarning(stderr, undefined);
    expect(tree.pathsIn('/copy')).toHaveLength(tree.pathsIn('/kafka').length);
  });

  it('that keeps existing znodes endangers only missing ones', async () => {
    const tree = treeWith(KAFKA_ZNODES);
    const { stdout: input } = await run(tree.world, 'export /');
    tree.put(STATE, partitionState(9));
    expectWarning((await run(tree.world, 'import -', { input })).stderr, undefined);
    tree.remove('/brokers/topics/orders');
    expectWarning((await run(tree.world, 'import -', { input })).stderr, ORDERS);
  });

  it('still writes the records of a truncated export', async () => {
    const tree = treeWith(KAFKA_ZNODES);
    const { stdout } = await run(tree.world, 'export /brokers');
    const input = Readable.from([Buffer.from(stdout.replace(/.*\n$/, ''))]);
    expect(await run(tree.world, 'import - /copy', { input })).toMatchObject({ exitCode: 2 });
    expect(tree.has('/copy/topics/orders/partitions/0/state')).toBe(true);
  });
});
