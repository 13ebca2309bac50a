import { describe, expect, it } from 'vitest';
import { inspectElection } from '../../../../src/services/recipes/inspect/inspect.js';
import { looksLikeLeader, readLeader } from '../../../../src/services/recipes/inspect/known-systems.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';

const PROTOBUF = Buffer.from([0xff, 0x50, 0x42, 0x55, 0x46, 0x0a, 0x90]);

const SYSTEMS: readonly (readonly [
  recipe: string,
  path: string,
  data: string | Buffer,
  name: string | null,
  candidates: string | null,
])[] = [
  ['kafka-controller', '/controller', '{"version":1,"brokerid":3,"timestamp":"1700000000000"}', 'broker 3', null],
  [
    'kafka-controller',
    '/controller',
    '{"version":2,"brokerid":0,"timestamp":"17","kraftControllerEpoch":-1}',
    'broker 0',
    null,
  ],
  ['hbase-master', '/hbase/master', PROTOBUF, null, '/hbase/backup-masters'],
  ['hbase-master', '/hbase-unsecure/master', PROTOBUF, null, '/hbase-unsecure/backup-masters'],
  ['hdfs-namenode', '/hadoop-ha/prod/ActiveStandbyElectorLock', PROTOBUF, null, null],
  ['yarn-resource-manager', '/yarn-leader-election/prod/ActiveStandbyElectorLock', PROTOBUF, null, null],
  [
    'solr-overseer',
    '/overseer_elect/leader',
    '{"id":"72057-10.0.0.1:8983_solr-n_0000000001"}',
    '72057-10.0.0.1:8983_solr-n_0000000001',
    '/overseer_elect/election',
  ],
  [
    'solr-shard',
    '/collections/shop/leaders/shard1/leader',
    '{"core":"shop_1","node_name":"a_solr","base_url":"u"}',
    'shop_1',
    '/collections/shop/leader_elect/shard1/election',
  ],
  ['patroni', '/service/pg/leader', 'pg-1', 'pg-1', '/service/pg/members'],
  ['pulsar', '/loadbalance/leader', '{"serviceUrl":"http://b1:8080","leaderReady":false}', 'http://b1:8080', null],
];

describe('the leader node of a well-known system', () => {
  it.each(SYSTEMS)('is recognized by its path and its data: %s at %s', (recipe, path, data, name, candidates) => {
    expect(readLeader(path, Buffer.from(data))).toMatchObject({ recipe, name, candidates });
    expect(looksLikeLeader(path)).toBe(true);
  });

  it.each(SYSTEMS)('is recognized below any prefix: %s at %s', (recipe, path, data, name, candidates) => {
    const below = candidates === null ? null : `/prod/a${candidates}`;
    expect(readLeader(`/prod/a${path}`, Buffer.from(data))).toMatchObject({ recipe, name, candidates: below });
  });

  it.each([
    ['/controller', 'true'],
    ['/controller', 'null'],
    ['/controller', '{"brokerid":{}}'],
    ['/controller', ''],
    ['/app/xcontroller', '{"brokerid":1}'],
    ['/controller/x', '{"brokerid":1}'],
    ['/service/pg/leader', ''],
    ['/service/leader', 'pg-1'],
    ['/loadbalance/leader', 'text'],
    ['/my/master', 'x'],
  ])('is not recognized in %s with %j', (path, data) => {
    expect(readLeader(path, Buffer.from(data))).toBeUndefined();
  });

  it('is recognized even if its data cannot be read', () => {
    expect(readLeader('/controller', null)).toBeUndefined();
    expect(readLeader('/hbase/master', null)).toMatchObject({ recipe: 'hbase-master', name: null });
  });
});

describe('an election of such a system', () => {
  it.each([undefined, '/prod'])(
    'has the leader and the next candidates, with paths relative to the chroot %s',
    async (chroot) => {
      const server = new FakeZooKeeper();
      const open = (): ReturnType<typeof openFakeSession> =>
        openFakeSession(server, { servers: [], ...(chroot === undefined ? {} : { chroot }) });
      const one = await open();
      const other = await open();
      server.put(`${chroot ?? ''}/service/pg/members/not-a-member`);
      await other.create('/service/pg/members/pg-2', Buffer.from('two'), { mode: 'ephemeral' });
      await one.create('/service/pg/members/pg-1', Buffer.from('one'), { mode: 'ephemeral' });
      await one.create('/service/pg/leader', Buffer.from('pg-1'), { mode: 'ephemeral' });
      const { state } = await inspectElection(other, '/service/pg/leader');
      expect(state).toMatchObject({
        path: '/service/pg/leader',
        recipe: 'patroni',
        leader: { node: '/service/pg/leader', data: 'pg-1', session: one.id, position: 0, waitsFor: [] },
        candidates: [
          { node: '/service/pg/members/pg-2', session: other.id, position: 1, waitsFor: ['/service/pg/leader'] },
        ],
        warnings: [],
      });
    },
  );

  it('lists the candidates for Solr’s overseer in order, with their names', async () => {
    const server = new FakeZooKeeper();
    server.put('/overseer_elect/election');
    for (const [session, number] of [
      [300, 1],
      [100, 3],
      [200, 2],
    ]) {
      const solr = await openFakeSession(server);
      const name = `${session}-10.0.0.${number}:8983_solr-n_000000000${number}`;
      await solr.create(`/overseer_elect/election/${name}`, Buffer.alloc(0), { mode: 'ephemeral' });
      if (number === 1)
        await solr.create('/overseer_elect/leader', Buffer.from(`{"id":"${name}"}`), { mode: 'ephemeral' });
    }
    const { state } = await inspectElection(await openFakeSession(server), '/overseer_elect/leader');
    expect(state.candidates).toMatchObject([
      { data: '10.0.0.2:8983_solr', position: 1 },
      { data: '10.0.0.3:8983_solr', position: 2 },
    ]);
  });

  it('whose leader node belongs to no session has a warning', async () => {
    const server = new FakeZooKeeper();
    server.put('/controller', { data: '{"brokerid":1}' });
    const { state } = await inspectElection(await openFakeSession(server), '/controller');
    expect(state).toMatchObject({
      recipe: 'kafka-controller',
      leader: { session: null },
      warnings: [expect.stringContaining('no session')],
    });
  });
});

describe('the leader of a system that writes protocol buffers', () => {
  /** Encodes a field of a message: a string, a nested message, or a number. */
  const field = (id: number, value: string | Buffer | number): Buffer => {
    const varint = (rest: number): number[] =>
      rest < 128 ? [rest] : [(rest % 128) + 128, ...varint(Math.floor(rest / 128))];
    if (typeof value === 'number') return Buffer.from([...varint(id * 8), ...varint(value)]);
    const bytes = Buffer.from(value);
    return Buffer.concat([Buffer.from([...varint(id * 8 + 2), ...varint(bytes.length)]), bytes]);
  };
  const nameNode = [field(1, 'prod'), field(2, 'nn1'), field(3, 'nn1.example'), field(4, 8020), field(5, 8019)];
  const serverName = Buffer.concat([field(1, 'hm1.example'), field(2, 16_000), field(3, 1_700_000_000_123)]);
  const master = [Buffer.from([255, 0, 0, 0, 3]), Buffer.from('abcPBUF'), field(1, serverName), field(3, 16_010)];

  it.each([
    ['/hadoop-ha/prod/ActiveStandbyElectorLock', nameNode, 'nn1.example:8020'],
    ['/hbase/master', master, 'hm1.example:16000'],
    ['/yarn-leader-election/prod/ActiveStandbyElectorLock', [field(1, 'prod'), field(2, 'rm1')], 'rm1'],
  ])('%s has its name', (path, parts, name) => {
    const data = Buffer.concat(parts);
    expect(readLeader(path, data)?.name).toBe(name);
    // The election is recognized even if the data has another form.
    for (let length = 0; length < data.length; length += 1)
      expect([null, name]).toContain(readLeader(path, data.subarray(0, length))?.name);
  });

  it('is followed by the named backup masters of HBase', async () => {
    const server = new FakeZooKeeper();
    const active = await openFakeSession(server);
    const backup = await openFakeSession(server);
    const standby = Buffer.concat([field(1, 'hm2.example'), field(2, 16_000), field(3, 1_700_000_000_456)]);
    server.put('/hbase/backup-masters');
    await active.create('/hbase/master', Buffer.concat(master), { mode: 'ephemeral' });
    await backup.create(
      '/hbase/backup-masters/hm2.example,16000,1700000000456',
      Buffer.concat([Buffer.from('PBUF'), field(1, standby)]),
      { mode: 'ephemeral' },
    );
    expect((await inspectElection(active, '/hbase/master')).state).toMatchObject({
      leader: { data: 'hm1.example:16000' },
      candidates: [{ data: 'hm2.example:16000', session: backup.id }],
    });
  });
});
