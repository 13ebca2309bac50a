import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { memberContainerSpec } from '../../../../src/cluster/member/container-spec.js';
import { staticSettings } from '../../../../src/cluster/member/zoo-cfg.js';
import { parseZooSetting } from '../../../../src/cluster/model/custom-settings.js';
import { desiredMembers } from '../../../../src/cluster/model/members.js';
import { findSettingWarning } from '../../../../src/cluster/model/server-settings.js';
import { DEFAULT_SETTINGS, SETTINGS, type Settings } from '../../../../src/cluster/model/settings.js';

const zooCfg = (set: Settings['set']) => staticSettings({ ...DEFAULT_SETTINGS, set, internalPort: 2181 }, 'super:word');

function javaFlags(overrides: Partial<Settings>): string {
  const settings = { ...DEFAULT_SETTINGS, size: 1, ...overrides };
  const image = { wanted: 'zookeeper:3.9', used: 'zookeeper:3.9', id: 'sha256:1' };
  const record = { cluster: 'zk', ensemble: 'e', settings, ports: { 1: 2181 }, image, revision: 1 };
  const members = desiredMembers(record);
  const [member] = members;
  if (!member) throw new Error('There is no member');
  return memberContainerSpec(member, members, record, 'net').env?.['SERVER_JVMFLAGS'] ?? '';
}

describe('a setting that works only as a Java property', () => {
  it.each(['jute.maxbuffer', 'znode.container.checkIntervalMs'])(
    '%s becomes a Java option, and is not in zoo.cfg',
    (key) => {
      expect(javaFlags({ set: { [key]: '8388608' } }).split(' ')).toContain(`-D${key}=8388608`);
      expect([...zooCfg({ [key]: '8388608' }).keys()]).not.toContain(key);
    },
  );

  it('has no prefix in zoo.cfg, where ZooKeeper adds it', () => {
    expect(parseZooSetting('zookeeper.snapCount=5')).toEqual(['snapCount', '5']);
  });

  it('must not contain spaces', () => {
    expect(() => parseZooSetting('jute.maxbuffer=8 MB')).toThrow('must not contain spaces');
  });

  it('cannot override a setting that zkd manages, even if an older zkd stored it', () => {
    expect(() => parseZooSetting('zookeeper.skipACL=yes')).toThrow('zkd sets it itself');
    expect(javaFlags({ set: { 'zookeeper.skipACL': 'yes' } })).not.toContain('skipACL');
  });
});

describe('Java options', () => {
  it('come after those of zkd, so that they take precedence', () => {
    expect(javaFlags({ javaOptions: '-Xms128m' })).toMatch(/UseSerialGC .* -Xms64m .* -Xms128m$/);
    expect(SETTINGS.javaOptions.parse('none')).toBeNull();
  });

  it.each([
    ['-XX:+UseG1GC', 'UseSerialGC'],
    ['-Xlog:gc -XX:+UseZGC', 'UseSerialGC'],
    ['-Xmx48m', '-Xms'],
  ])('%s leave out %s, with which Java would not start', (javaOptions, own) => {
    expect(javaFlags({ javaOptions })).not.toContain(own);
  });

  it.each(['UseG1GC', '-Da="b c"'])('%s is rejected', (text) => {
    expect(() => SETTINGS.javaOptions.parse(text)).toThrow('Java options');
  });
});

it('additional four-letter words are added to those that zkd needs', () => {
  const key = '4lw.commands.whitelist';
  expect(zooCfg({}).get(key)).toBe('srvr,mntr,conf,cons,dump,wchc,ruok,stat,envi,hash');
  expect(zooCfg({ [key]: 'isro, mntr' }).get(key)).toBe('srvr,mntr,conf,cons,dump,wchc,ruok,stat,envi,hash,isro');
  expect(zooCfg({ [key]: '*' }).get(key)).toBe('*');
});

describe('the credential of zkd', () => {
  const key = 'DigestAuthenticationProvider.digestAlg';
  const digest = (set: Settings['set']) => zooCfg(set).get('DigestAuthenticationProvider.superDigest');
  const expected = (algorithm: string) => `super:${createHash(algorithm).update('super:word').digest('base64')}`;

  it('is hashed with the configured algorithm', () => {
    expect(digest({})).toBe(expected('sha1'));
    expect(digest({ [key]: 'SHA-256' })).toBe(expected('sha256'));
    expect(digest({ [`zookeeper.${key}`]: 'SHA-512' })).toBe(expected('sha512'));
  });

  it('cannot use an unknown algorithm', () => {
    expect(() => parseZooSetting(`${key}=SHA-257`)).toThrow('SHA-256');
  });
});

it.each(['50,000', '1_000_000'])('the number %s is rejected, because servers cannot parse it', (number) => {
  expect(() => parseZooSetting(`snapCount=${number}`)).toThrow('write the number without separators');
});

it.each([
  ['snapCount', null, undefined],
  ['ssl.keyStore.location', '3.9.3', undefined],
  ['authProvider.1', '3.9.3', undefined],
  ['jute.maxbuffer', '3.5.10', undefined],
  ['zookeeper.snapCount', '3.9.3', undefined],
  ['enforceQuota', '3.7.2', undefined],
  ['enforceQuota', '3.6.4', 'Setting "enforceQuota" has no effect in ZooKeeper 3.6.4: it requires 3.7'],
  ['fips-mode', '3.9.6', undefined],
  ['fips-mode', '3.8', undefined],
  ['fips-mode', '3.8.0', 'Setting "fips-mode" has no effect in ZooKeeper 3.8.0: it requires 3.8.2'],
  ['kerberos.shutdownTimeoutMs', '3.9.7', undefined],
  ['multiRead.maxResponseBytes', '3.10.0', undefined],
  ['multiRead.maxOps', '3.8.8', undefined],
  ['multiRead.maxOps', '3.9.6', 'Setting "multiRead.maxOps" has no effect in ZooKeeper 3.9.6: it requires 3.9.7'],
  ['client.portUnification', '3.5.10', undefined],
  ['client.certReload', '3.7.2', undefined],
  ['client.certReload', '3.9.0', undefined],
  ['client.certReload', '3.8.4', 'Setting "client.certReload" has no effect in ZooKeeper 3.8.4: it requires 3.8.5'],
  [
    'throttledOpWaitTime',
    '3.9.6',
    `Setting "throttledOpWaitTime" has no effect, although ZooKeeper's guide lists it; use "throttled_op_wait_time"`,
  ],
  ['snapcount', '3.9.3', 'ZooKeeper 3.5 to 3.10 has no setting "snapcount"; did you mean "snapCount"?'],
  ['jute.maxbufer', '3.9.3', 'ZooKeeper 3.5 to 3.10 has no setting "jute.maxbufer"; did you mean "jute.maxbuffer"?'],
  ['something.else', '3.9.3', 'ZooKeeper 3.5 to 3.10 has no setting "something.else"'],
])('the warning for %s on ZooKeeper %s is %s', (key, version, warning) => {
  expect(findSettingWarning(key, version)).toBe(warning);
});
