import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findCustomSettingWarnings, parseZooSetting } from '../../../../src/cluster/model/custom-settings.js';
import { hasPrivateEntries } from '../../../../src/cluster/model/private-values.js';
import { checkSettings } from '../../../../src/cluster/model/check-settings.js';
import {
  DEFAULT_SETTINGS,
  fileKeyOf,
  formatSetting,
  SETTING_KEYS,
  SETTINGS,
  type Settings,
} from '../../../../src/cluster/model/settings.js';
import { failureOf } from '../../../support/failure-of.js';

const MEBIBYTE = 1024 ** 2;

describe('the default settings', () => {
  it('have their released values', () => {
    expect(DEFAULT_SETTINGS).toEqual({
      size: 3,
      observers: 0,
      image: 'zookeeper:3.9',
      clientPort: 'auto',
      adminPort: null,
      logLevel: 'default',
      bind: '127.0.0.1',
      network: null,
      alias: [],
      subnet: null,
      heapBytes: 256 * MEBIBYTE,
      memoryBytes: null,
      cpus: null,
      tickTimeMs: 2000,
      set: {},
      javaOptions: null,
      restart: 'unless-stopped',
      growable: false,
      ephemeral: false,
      swarm: false,
      spread: null,
      secure: false,
      tlsName: [],
      volume: [],
    });
    expect(() => checkSettings(DEFAULT_SETTINGS)).not.toThrow();
  });
});

describe('parsing a value', () => {
  const good: readonly (readonly [keyof Settings, string, unknown])[] = [
    ['size', '9', 9],
    ['observers', '0', 0],
    [
      'image',
      'registry.example:5000/team/zookeeper:3.9@sha256:ab',
      'registry.example:5000/team/zookeeper:3.9@sha256:ab',
    ],
    ['clientPort', 'auto', 'auto'],
    ['clientPort', '1024', 1024],
    ['bind', '0.0.0.0', '0.0.0.0'],
    ['network', 'my_net.1', 'my_net.1'],
    ['subnet', '172.30.0.0/24', '172.30.0.0/24'],
    ['heapBytes', '1g', 1024 * MEBIBYTE],
    ['memoryBytes', '512m', 512 * MEBIBYTE],
    ['cpus', '1.5', 1.5],
    ['tickTimeMs', '500', 500],
    ['tickTimeMs', '2s', 2000],
    ['set', 'maxSessionTimeout=60000', { maxSessionTimeout: '60000' }],
    ['restart', 'no', 'no'],
    ['growable', 'true', true],
    ['growable', 'True', true],
    ['ephemeral', 'false', false],
  ];
  it.each(good)('accepts %s %s', (key, input, value) => expect(SETTINGS[key].parse(input)).toEqual(value));

  const bad: readonly (readonly [keyof Settings, string])[] = [
    ...['0', '-1', '1.5', '1000', '', 'three'].map((input) => ['size', input] as const),
    ...['-1', '10'].map((input) => ['observers', input] as const),
    ...['', '-x', 'a b', '$(x)', 'a;b'].map((input) => ['image', input] as const),
    ...['0', '80', '65536', 'AUTO', '2181-2183'].map((input) => ['clientPort', input] as const),
    ...['localhost', '::1', '256.1.1.1', '127.1'].map((input) => ['bind', input] as const),
    ...['', '-net', 'a/b', 'host', 'none', 'bridge', 'default', 'container:zkd-zk-1'].map(
      (input) => ['network', input] as const,
    ),
    ...['172.30.0.0', '172.30.0.0/7', '172.30.0.0/29', 'fd00::/64', 'x/24'].map((input) => ['subnet', input] as const),
    ...['10.77.0.0/24/9', '10.77.0.0/24/', '10.77.0.0/024', '10.77.0.1/24', '10.77.0.128/24'].map(
      (input) => ['subnet', input] as const,
    ),
    ...['31m', '65g', 'big'].map((input) => ['heapBytes', input] as const),
    ...['63m', '257g'].map((input) => ['memoryBytes', input] as const),
    ...['0', '0.01', '257', '-1'].map((input) => ['cpus', input] as const),
    ...['99', '99ms', '61s', '2d', '0'].map((input) => ['tickTimeMs', input] as const),
    ...['always', '', 'No'].map((input) => ['restart', input] as const),
    ...['maybe', '2', ''].map((input) => ['growable', input] as const),
  ];
  it.each(bad)('rejects %s %j, and describes the allowed values', async (key, input) => {
    const failure = await failureOf(() => SETTINGS[key].parse(input));
    expect(failure.code).toBe('usage');
    expect(failure.message).toContain(input);
    expect(failure.message).toMatch(/".*" is not valid: use /);
  });

  it('explains why a built-in network or a subnet with host bits is rejected', async () => {
    for (const input of ['host', 'none', 'bridge', 'default', 'container:x'])
      expect((await failureOf(() => SETTINGS.network.parse(input))).message).toContain(
        'user-defined network (members find each other by name',
      );
    expect(SETTINGS.network.parse('bridge2')).toBe('bridge2');
    expect((await failureOf(() => SETTINGS.subnet.parse('10.77.0.1/24'))).message).toContain(
      'only zero bits after the prefix',
    );
    expect(SETTINGS.subnet.parse('10.77.0.16/28')).toBe('10.77.0.16/28');
  });

  it('has a file key, a flag and a description of the allowed values for every setting', () => {
    for (const key of SETTING_KEYS) {
      expect(fileKeyOf(key)).toMatch(/^[a-z][A-Za-z]+$/);
      expect(SETTINGS[key].flag).toMatch(/^[a-z][a-z-]+$/);
      expect(SETTINGS[key].allowed).not.toBe('');
    }
    expect([...SETTING_KEYS].sort()).toEqual(Object.keys(DEFAULT_SETTINGS).sort());
  });

  it('reads back what it writes', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 32, max: 60_000 }), fc.integer({ min: 100, max: 60_000 }), (mebibytes, tick) => {
        const heap = SETTINGS.heapBytes.parse(formatSetting('heapBytes', mebibytes * MEBIBYTE));
        return heap === mebibytes * MEBIBYTE && SETTINGS.tickTimeMs.parse(formatSetting('tickTimeMs', tick)) === tick;
      }),
    );
  });
});

describe('a zoo.cfg setting', () => {
  it('keeps everything after the first equals sign', () => {
    expect(parseZooSetting('quorum.auth.kerberos.servicePrincipal=a=b')).toEqual([
      'quorum.auth.kerberos.servicePrincipal',
      'a=b',
    ]);
    expect(parseZooSetting('globalOutstandingLimit=')).toEqual(['globalOutstandingLimit', '']);
  });

  it.each(['', '=x', 'novalue', 'a b=c', 'a=b\nserver.9=evil', 'a=b\rc', '-a=b', '#a=b', 'a=b\0'])(
    'rejects %j',
    async (input) => {
      expect((await failureOf(() => parseZooSetting(input))).code).toBe('usage');
    },
  );

  it.each([
    'dataDir',
    'DATADIR',
    'dataLogDir',
    'dynamicConfigFile',
    'reconfigEnabled',
    'skipACL',
    'clientPort',
    'clientPortAddress',
    'tickTime',
    'standaloneEnabled',
    'server.1',
    'group.1',
    'weight.1',
    'DigestAuthenticationProvider.superDigest',
    'zookeeper.DigestAuthenticationProvider.superDigest',
    'peerType',
  ])('rejects %s, which zkd manages', async (key) => {
    expect((await failureOf(() => parseZooSetting(`${key}=x`))).message).toContain(`Setting "${key}" is not allowed`);
  });

  it.each([
    'ssl.keyStore.password',
    'ssl.quorum.trustStore.PASSWORD',
    'my.passwd',
    'jaas.clientSecret',
    'credentials',
    'apiToken',
  ])('accepts %s, and keeps its value private', (key) => {
    expect(hasPrivateEntries({ set: SETTINGS.set.parse(`${key}=hunter2`) })).toBe(true);
  });

  it.each(['hunter\\2', 'clé'])('warns about the value %s only if it has to be in zoo.cfg', (value) => {
    const set = { 'metricsProvider.passwd': value, 'my.passwd': value, 'javax.a': value };
    const warnings = findCustomSettingWarnings({ set });
    expect(warnings).toEqual([expect.stringMatching(/^Setting "metricsProvider.passwd" has a backslash or/)]);
  });

  it("warns that a super user's digest in the Java options has no effect", () => {
    const javaOptions = '-Dzookeeper.DigestAuthenticationProvider.superDigest=super:hunter2';
    expect(findCustomSettingWarnings({ javaOptions })).toEqual([expect.stringMatching(/superDigest has no effect/)]);
  });

  it('accepts the path of a file that holds a password', () => {
    expect(parseZooSetting('my.credentialsPath=/run/c')).toEqual(['my.credentialsPath', '/run/c']);
    expect(parseZooSetting('ssl.keyStore.passwordPath=/run/p')).toEqual(['ssl.keyStore.passwordPath', '/run/p']);
  });

  it.each([
    'password=hunter2\nx',
    'pass word=hunter2',
    'password hunter2',
    'password:hunter2',
    '-password=hunter2',
    '=hunter2',
  ])('never repeats the value of invalid input: %j', async (input) => {
    const failure = await failureOf(() => parseZooSetting(input));
    expect(failure).toMatchObject({ code: 'usage', message: expect.stringContaining('use key=value') as string });
    expect(JSON.stringify([failure.message, failure.details, failure.suggestions])).not.toContain('hunter2');
  });

  it('never lets a value start a line of its own', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (value) => {
        try {
          return !/[\r\n]/.test(parseZooSetting(`a=${value}`)[1]);
        } catch {
          return true;
        }
      }),
    );
  });
});

describe('combinations of settings', () => {
  it('require a memory limit above the heap', async () => {
    const failure = await failureOf(() => checkSettings({ ...DEFAULT_SETTINGS, memoryBytes: 300 * MEBIBYTE }));
    expect(failure).toMatchObject({ code: 'usage', message: expect.stringContaining('at least 320m') as string });
    expect(() => checkSettings({ ...DEFAULT_SETTINGS, memoryBytes: 320 * MEBIBYTE })).not.toThrow();
  });

  it('do not allow a subnet for an existing network', async () => {
    expect(
      (await failureOf(() => checkSettings({ ...DEFAULT_SETTINGS, network: 'n', subnet: '10.0.0.0/24' }))).code,
    ).toBe('usage');
  });

  it('require all ports to be below 65536', async () => {
    expect((await failureOf(() => checkSettings({ ...DEFAULT_SETTINGS, clientPort: 65_534 }))).message).toContain(
      '65536',
    );
    expect(() => checkSettings({ ...DEFAULT_SETTINGS, clientPort: 65_533 })).not.toThrow();
  });
});
