import { describe, expect, it } from 'vitest';
import { findDifferences, findMemberDifferences } from '../../../../src/cluster/model/differences.js';
import { SETTING_KEYS } from '../../../../src/cluster/model/settings.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

describe('finding the differences between settings', () => {
  it('compares only explicit settings', () => {
    expect(findDifferences({}, sampleRecord({ size: 5, heapBytes: 1024 ** 3 }))).toEqual([]);
  });

  it('finds none if the same values are passed again', () => {
    const record = sampleRecord({ size: 5, set: { b: '2', a: '1' }, network: 'n', cpus: 2 });
    expect(findDifferences({ ...record.settings, set: { a: '1', b: '2' } }, record)).toEqual([]);
  });

  it('reports each difference with its flag and formatted values', () => {
    const explicit = {
      size: 5,
      observers: 1,
      image: 'zookeeper:3.8',
      clientPort: 12_181,
      adminPort: 8080,
      bind: '0.0.0.0',
      network: 'shared',
      alias: ['zookeeper'],
      subnet: '10.0.0.0/24',
      heapBytes: 1024 ** 3,
      memoryBytes: 2 * 1024 ** 3,
      cpus: 0.5,
      tickTimeMs: 500,
      set: { a: '1' },
      javaOptions: '-Xms1g',
      volume: [{ hostPath: '/a', target: '/b' }],
      logLevel: 'warn',
      restart: 'no',
      growable: true,
      ephemeral: true,
      swarm: true,
      spread: 'zone',
      secure: true,
      tlsName: ['a', 'b'],
    } as const;
    expect(Object.keys(explicit)).toEqual(SETTING_KEYS);
    expect(findDifferences(explicit, sampleRecord())).toEqual([
      { setting: 'size', is: '3', wanted: '5' },
      { setting: 'observers', is: '0', wanted: '1' },
      { setting: 'image', is: 'zookeeper:3.9', wanted: 'zookeeper:3.8' },
      { setting: 'client-port', is: '2181', wanted: '12181' },
      { setting: 'admin-port', is: 'none', wanted: '8080' },
      { setting: 'bind', is: '127.0.0.1', wanted: '0.0.0.0' },
      { setting: 'network', is: 'none', wanted: 'shared' },
      { setting: 'alias', is: 'none', wanted: 'zookeeper' },
      { setting: 'subnet', is: 'none', wanted: '10.0.0.0/24' },
      { setting: 'heap', is: '256m', wanted: '1g' },
      { setting: 'memory', is: 'heap + 256m', wanted: '2g' },
      { setting: 'cpus', is: 'none', wanted: '0.5' },
      { setting: 'tick-time', is: '2000ms', wanted: '500ms' },
      { setting: 'set a', is: 'none', wanted: '1' },
      { setting: 'java-options', is: 'none', wanted: '-Xms1g' },
      { setting: 'volume', is: 'none', wanted: '/a:/b:ro' },
      { setting: 'log-level', is: 'default', wanted: 'warn' },
      { setting: 'restart', is: 'unless-stopped', wanted: 'no' },
      { setting: 'growable', is: 'false', wanted: 'true' },
      { setting: 'ephemeral', is: 'false', wanted: 'true' },
      { setting: 'swarm', is: 'false', wanted: 'true' },
      { setting: 'spread', is: 'none', wanted: 'zone' },
      { setting: 'secure', is: 'false', wanted: 'true' },
      { setting: 'tls-name', is: 'none', wanted: 'a,b' },
    ]);
  });

  it('compares only the explicit zoo.cfg settings, key by key', () => {
    const record = sampleRecord({ set: { snapCount: '1000', initLimit: '10' } });
    expect(findDifferences({ set: {} }, record)).toEqual([]);
    expect(findDifferences({ set: { initLimit: '10' } }, record)).toEqual([]);
    expect(
      findDifferences({ set: { snapCount: '2000', syncLimit: '5', initLimit: '10', constructor: 'x' } }, record),
    ).toEqual([
      { setting: 'set snapCount', is: '1000', wanted: '2000' },
      { setting: 'set syncLimit', is: 'none', wanted: '5' },
      { setting: 'set constructor', is: 'none', wanted: 'x' },
    ]);
  });

  it('treats auto and the current first port as unchanged', () => {
    const record = sampleRecord({}, 20_041);
    expect(findDifferences({ clientPort: 'auto' }, record)).toEqual([]);
    expect(findDifferences({ clientPort: 20_041 }, record)).toEqual([]);
    expect(findDifferences({ clientPort: 20_042 }, record)).toEqual([
      { setting: 'client-port', is: '20041', wanted: '20042' },
    ]);
  });

  it('treats both the requested image and its running fallback as unchanged', () => {
    const record = { ...sampleRecord(), image: { wanted: 'zookeeper:3.9', used: 'zkd/zookeeper:3.9', id: 'x' } };
    expect(findDifferences({ image: 'zookeeper:3.9' }, record)).toEqual([]);
    expect(findDifferences({ image: 'zkd/zookeeper:3.9' }, record)).toEqual([]);
    expect(findDifferences({ image: 'zookeeper:3.8' }, record)).toEqual([
      { setting: 'image', is: 'zkd/zookeeper:3.9', wanted: 'zookeeper:3.8' },
    ]);
  });
});

it('a change does not show a secret that an earlier release has stored as text', () => {
  const record = sampleRecord({ set: { 'api.key': 'hunter2' }, javaOptions: '-Ddb.pw=hunter3' });
  const explicit = { set: { 'api.key': '<private:0123abcd>' }, javaOptions: '-Ddb.pw=<private:4567abcd>' };
  const differences = [
    ...findDifferences(explicit, record),
    ...findMemberDifferences(record, sampleRecord(explicit), 1),
  ];
  expect(differences).toHaveLength(4);
  expect(JSON.stringify(differences)).not.toContain('hunter');
  expect(findMemberDifferences(record, record, 1)).toEqual([]);
});

it('a change does not show such a secret if it stays in the new value', () => {
  const record = sampleRecord({ javaOptions: '-Ddb.pw=hunter3 -Da=1' });
  const explicit = { set: { 'api.key': 'hunter2' }, javaOptions: '-Ddb.pw=hunter3 -Da=2' };
  const differences = [
    ...findDifferences(explicit, record),
    ...findMemberDifferences(record, sampleRecord(explicit), 1),
  ];
  expect(differences).toHaveLength(4);
  expect(JSON.stringify(differences)).not.toContain('hunter');
});
