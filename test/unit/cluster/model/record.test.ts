import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  checkSchema,
  latestRecord,
  memberLabels,
  networkLabels,
  readRecord,
  settingsVolumeLabels,
  volumeLabels,
} from '../../../../src/cluster/model/record.js';
import { sampleMembers, sampleRecord } from '../../../support/worlds/sample-ensemble.js';
import { failureOf } from '../../../support/failure-of.js';

const RECORD = sampleRecord({ size: 3, observers: 1, set: { snapCount: '1000' } });
const [first] = sampleMembers(RECORD);
const observer = sampleMembers(RECORD)[3];

describe('the record of an ensemble', () => {
  it('can be read back from every container and volume', () => {
    if (!first || !observer) throw new Error('no members');
    expect(readRecord(memberLabels(RECORD, first))).toEqual(RECORD);
    expect(readRecord(volumeLabels(RECORD, observer, 'data'))).toEqual(RECORD);
    expect(volumeLabels(RECORD, observer, 'datalog')).toMatchObject({
      'zkd.member': '4',
      'zkd.role': 'observer',
      'zkd.volume': 'datalog',
    });
  });

  it('is written with the released label keys', () => {
    if (!first) throw new Error('no member');
    expect(Object.keys(memberLabels(RECORD, first)).sort()).toEqual([
      'zkd.cluster',
      'zkd.ensemble',
      'zkd.image',
      'zkd.member',
      'zkd.ports',
      'zkd.role',
      'zkd.schema',
      'zkd.settings',
    ]);
    expect(networkLabels(RECORD)).toEqual({ 'zkd.schema': '8', 'zkd.cluster': 'zk', 'zkd.ensemble': 'c0ffee' });
  });

  it('takes host paths only from schema 7 on', () => {
    const record = sampleRecord({ alias: ['zookeeper'], volume: [{ hostPath: '/etc/jaas', target: '/conf/jaas' }] });
    const labels = settingsVolumeLabels(record);
    expect(labels['zkd.settings']).toContain('"volume":[{"hostPath":"/etc/jaas","target":"/conf/jaas"}]');
    expect(readRecord(labels)).toEqual(record);
    expect(readRecord({ ...labels, 'zkd.schema': '7' })).toEqual(record);
    // An older zkd writes such labels when it restores a backup of that ensemble.
    expect(readRecord({ ...labels, 'zkd.schema': '5' })?.settings.volume).toEqual([]);
  });

  it('reads back for any settings', async () => {
    const settings = fc.record({
      size: fc.integer({ min: 1, max: 9 }),
      observers: fc.integer({ min: 0, max: 9 }),
      set: fc.dictionary(fc.stringMatching(/^[a-z]{1,8}$/), fc.string()),
      cpus: fc.option(fc.double({ min: 0.1, max: 256, noNaN: true })),
      growable: fc.boolean(),
    });
    await fc.assert(
      fc.property(settings, (overrides) => {
        const record = sampleRecord(overrides);
        const [member] = sampleMembers(record);
        expect(member && readRecord(memberLabels(record, member))).toEqual(record);
      }),
    );
  });

  it('uses the defaults for settings that an older zkd did not store', () => {
    if (!first) throw new Error('no member');
    const labels = { ...memberLabels(RECORD, first), 'zkd.settings': '{"size":1}' };
    expect(readRecord(labels)?.settings).toMatchObject({ size: 1, growable: false, heapBytes: 256 * 1024 ** 2 });
  });

  it.each(['zkd.cluster', 'zkd.ensemble', 'zkd.settings', 'zkd.image', 'zkd.ports'])(
    'is undefined without %s',
    (key) => {
      if (!first) throw new Error('no member');
      const labels: Record<string, string> = { ...memberLabels(RECORD, first) };
      expect(readRecord(Object.fromEntries(Object.entries(labels).filter(([name]) => name !== key)))).toBeUndefined();
      if (key.length > 12) expect(readRecord({ ...labels, [key]: '{' })).toBeUndefined();
    },
  );
});

describe('the format version of labels', () => {
  it.each([
    ['3', '3'],
    [undefined, null],
    ['', ''],
  ])('is rejected if it is unknown: %j', async (schema, reported) => {
    const failure = await failureOf(() =>
      checkSchema({ 'zkd.cluster': 'zk', ...(schema === undefined ? {} : { 'zkd.schema': schema }) }),
    );
    expect(failure).toMatchObject({ code: 'refused', details: { schema: reported, known: '9' } });
    expect(failure.message).toContain('"zk"');
  });

  it.each([
    ['1', '8'],
    ['8', '1'],
  ])('does not order records: revision 2 with schema %s follows revision 1 with schema %s', (later, earlier) => {
    const changed = { ...sampleRecord({ size: 5 }), revision: 2 };
    const labels = [
      { ...settingsVolumeLabels(RECORD), 'zkd.schema': earlier },
      { ...settingsVolumeLabels(changed), 'zkd.schema': later },
    ];
    expect(latestRecord(labels)).toEqual(changed);
    expect(latestRecord(labels.toReversed())).toEqual(changed);
  });

  it.each(['1', '2', '4', '5', '6', '7', '8'])('is accepted if it is known: %s', (schema) => {
    expect(() => checkSchema({ 'zkd.schema': schema })).not.toThrow();
  });
});

describe('the format of a secure ensemble', () => {
  const user = { name: 'shop', id: 'ab', expiresAt: '2036-01-01T00:00:00.000Z', issuer: 'PEM' };
  const secure = { step: 'only', goal: 'only', engineNames: [], users: [user] } as const;
  const withNewUser = { ...secure, users: [{ ...user, caGenerations: [1] }] };

  it.each([
    ['4', 'with users of 0.2.0', { security: secure }],
    ['4', 'before a rotation', { security: { ...secure, keys: { generation: 1, trusted: 1, isExposed: true } } }],
    ['4', 'with a new user on a swarm', { security: withNewUser, hosts: {} }],
    ['6', 'with a new user on one engine', { security: withNewUser }],
    ['6', 'during a rotation', { security: { ...secure, keys: { generation: 2, trusted: 1 } } }],
    ['6', 'with an alias, too', { security: withNewUser, settings: { ...RECORD.settings, alias: ['zookeeper'] } }],
  ] as const)('is 8, and is also read as %s, %s', (schema, _case, fields) => {
    const record = { ...RECORD, ...fields };
    const labels = settingsVolumeLabels(record);
    expect(labels['zkd.schema']).toBe('8');
    expect(readRecord({ ...labels, 'zkd.schema': schema })).toEqual(record);
    expect(readRecord(labels)).toEqual(record);
  });
});
