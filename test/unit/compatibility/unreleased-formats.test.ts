/**
 * Reads literal samples of the formats that no release has written yet, so that a change of both the writer and the
 * reader fails. The earlier formats are in test/released. Those of `zkd.run`, `/.zkd-rollout`, the rules of an agent
 * and the records of types are beside the other tests of these formats.
 */
import { hostname } from 'node:os';
import { describe, expect, it, vi } from 'vitest';
import { checkSchema, readRecord } from '../../../src/cluster/model/record.js';
import { parseServers } from '../../../src/services/balancer/haproxy/configuration.js';
import { readCreationSettings } from '../../../src/services/balancer/model/settings.js';
import { awaitsImport, clearImportMark } from '../../../src/services/compose/zookeeper/import-mark.js';
import { takeTurn } from '../../../src/services/compose/zookeeper/index.js';
import { readState } from '../../../src/services/configuration/store/state.js';
import { readTypeRecords } from '../../../src/services/configuration/store/type-records.js';
import { findAgent } from '../../../src/services/registry/agent/running-agent.js';
import { FakeEngine } from '../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { createTypedWorld } from '../../support/worlds/typed-world.js';

const STATE = '/zkd/config/roots/config';

function openTree(znodes: Readonly<Record<string, string>>) {
  const server = new FakeZooKeeper();
  for (const [path, data] of Object.entries(znodes)) server.put(path, { data });
  return openFakeSession(server);
}

describe('a compose project', () => {
  it('has an ensemble of schema 9', () => {
    const labels = {
      'zkd.schema': '9',
      'zkd.cluster': 'shop',
      'zkd.ensemble': 'ae700971d8c9c66c',
      'zkd.project': 'shop',
      'zkd.project-folder': '/srv/shop',
      'zkd.image': '{"wanted":"zookeeper:3.9","used":"zookeeper:3.9","release":"3.9.4"}',
      'zkd.ports': '{"1":28191}',
      'zkd.settings': '{"size":1,"alias":["zookeeper"]}',
    };
    expect(() => checkSchema(labels)).not.toThrow();
    expect(readRecord(labels)).toMatchObject({
      project: { name: 'shop', folder: '/srv/shop' },
      settings: { size: 1, alias: ['zookeeper'] },
    });
  });

  it('has a balancer of schema 2', () => {
    const labels = {
      'zkd.schema': '2',
      'zkd.role': 'balancer',
      'zkd.balancer':
        '{"service":"web","registry":{"cluster":"shop","connect":null,"root":"/docker","id":"78e2caa6"},"publish":{"address":"127.0.0.1","port":8080},"network":"shop_default","image":"haproxy:2.6","project":"shop"}',
    };
    expect(readCreationSettings({ labels })).toMatchObject({ service: 'web', project: 'shop' });
  });

  it('has a turn volume, which counts until its container is gone', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd:1');
    const id = await engine.createContainer({ name: 'runner', image: 'zkd:1' });
    await engine.startContainer(id);
    await engine.createVolume('zkd-shop.turn-0a1b2c3d', {
      'zkd.turn': 'shop',
      'zkd.used-by': `{"version":1,"host":"machine.example","isEngineHost":false,"boot":"b","namespace":"pid:[1]","pid":7,"startedAt":"88","container":"${id}"}`,
    });
    const observer = { start: vi.fn(), end: vi.fn(), update: vi.fn(), warn: vi.fn() };
    const context = { engine, observer, signal: new AbortController().signal, timeoutMs: 1 };
    await expect(takeTurn('shop', context)).rejects.toMatchObject({ code: 'timeout' });
    await engine.stopContainer(id, { timeoutMs: 0 });
    const endTurn = await takeTurn('shop', context);
    await endTurn();
    expect(await engine.listVolumes({})).toEqual([]);
  });

  it('awaits an import as long as its tree has the mark', async () => {
    await using session = await openTree({ '/zkd-awaits-import': '', '/app': '' });
    expect(await awaitsImport(session)).toBe(true);
    await clearImportMark(session);
    expect(await awaitsImport(session)).toBe(false);
  });
});

it('version 2 of haproxy.cfg has servers that are looked up, followed or fixed', () => {
  const configuration = `# version 2
# container s3 cccccccccccc followed
# container s4 dddddddddddd
backend servers
  server s1 aaaaaaaaaaaa.zkd-zk:80 weight 1 init-addr none # now 172.18.0.5
  server s2 bbbbbbbbbbbb:80 weight 2 init-addr none # last 172.18.0.6
  server s3 172.18.0.7:80 weight 1
  server s4 172.18.0.8:81 weight 1
  server-template s 5-64 127.0.0.1:9 disabled
`;
  expect(Object.fromEntries(parseServers(configuration))).toEqual({
    s1: { address: '172.18.0.5', port: 80, weight: 1, container: 'aaaaaaaaaaaa' },
    s2: { address: '172.18.0.6', port: 80, weight: 2, container: 'bbbbbbbbbbbb' },
    s3: { address: '172.18.0.7', port: 80, weight: 1, container: 'cccccccccccc', isFixed: false },
    s4: { address: '172.18.0.8', port: 81, weight: 1, container: 'dddddddddddd', isFixed: true },
  });
});

describe('version 3 of a lease', () => {
  const RULES = '"advertise":"network","isExplicit":true,"cluster":"zk","claimsAddresses":false';
  const openLease = (fields: string) =>
    openTree({
      '/zkd/agents/engine/%2Fdocker/turn-0000000000': `{"host":"${hostname()}","pid":7,${RULES},${fields},"version":3}`,
    });

  it.each([true, false])('belongs to an automatic agent with repeatsRules %s', async (repeatsRules) => {
    await using session = await openLease(`"startedAt":"88","isAutomatic":true,"repeatsRules":${repeatsRules}`);
    expect(await findAgent(session, 'engine', '/docker')).toMatchObject({
      givesWay: true,
      earlierVersionPid: undefined,
      rules: { cluster: 'zk', isAutomatic: !repeatsRules },
    });
  });

  it('names the process of a detached agent', async () => {
    await using session = await openLease('"startedAt":"88","namespace":"pid:[1]"');
    const isRunning = vi.fn(() => true);
    const agent = await findAgent(session, 'engine', '/docker', isRunning);
    expect(agent).toMatchObject({ givesWay: false, isInBackground: true });
    expect(isRunning).toHaveBeenCalledWith({ pid: 7, startedAt: '88', namespace: 'pid:[1]' });
  });
});

describe('version 2 of a configuration state', () => {
  const formatState = (pending: string): string =>
    `{"version":2,"revision":3,"typesRevision":2,"at":null,"by":null,"pending":${pending},"recent":[]}`;

  it('has markers of secret records', async () => {
    const name = 'shop.0123456789ab.0a1b2c3d';
    await using session = await openTree({ [STATE]: formatState('null') });
    const origin = (await session.exists('/zkd/config/roots'))?.czxid;
    const record = `{"version":1,"origin":"${origin}","scope":"shop/secret","groups":[]}`;
    const marker = `{"version":1,"origin":"${origin}","zxid":"0x2a","replaced":true,"collections":false}`;
    await session.create(`${STATE}/${name}`, Buffer.from(record));
    await session.create(`${STATE}/${name}.marker`, Buffer.from(marker));
    const state = await readState(session, '/config');
    expect(state).toMatchObject({ revision: 3, typesRevision: 2 });
    const { readable, markers } = await readTypeRecords(session, { root: '/config', state });
    expect(readable).toMatchObject([{ name, scope: 'shop/secret' }]);
    expect(markers.get(name)).toMatchObject({ zxid: 42n, isReplaced: true, hasCollections: false });
  });

  it('has records of types in a staged change', async () => {
    const world = createTypedWorld();
    const record =
      '{"version":1,"origin":"0x4","scope":null,"groups":[{"type":"number","zxid":null,"keys":["shop/size"]}]}';
    const header = `[["shop/size",2,false],["/shop.open.0a1b2c3d",${record.length},false]]`;
    world.znodes.put('/zkd/config/staged/776852c73e9c', { data: '/config' });
    world.znodes.put('/zkd/config/staged/776852c73e9c/0', { data: `${header}\n10${record}` });
    world.znodes.put(STATE, { data: formatState('"776852c73e9c"') });
    expect(await world.documentOf()).toEqual({ size: 10 });
  });
});
