import { expect, it } from 'vitest';
import { canConfine } from '../../../../src/cluster/member/confinement.js';
import { DEFAULT_SETTINGS, type Settings } from '../../../../src/cluster/model/settings.js';

const JAAS = '-Djava.security.auth.login.config=/conf/jaas.conf';
const mounts = (...targets: string[]): Settings['volume'] => targets.map((target) => ({ hostPath: '/file', target }));

it.each<Partial<Settings>>([
  {},
  { secure: true },
  { javaOptions: JAAS, volume: mounts('/conf/jaas.conf') },
  { set: { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' } },
])('members with %j are confined', (settings) => {
  expect(canConfine({ ...DEFAULT_SETTINGS, ...settings }, undefined)).toBe(true);
});

it.each<Partial<Settings>>([
  { bind: '0.0.0.0' },
  { bind: '127.0.0.2' },
  { javaOptions: JAAS },
  { javaOptions: JAAS, volume: mounts('/conf/jaas.conf', '/conf/zk.keytab') },
  { javaOptions: '-Djava.security.krb5.kdc=kdc' },
  { javaOptions: '-javaagent:/agent.jar' },
  { set: { 'ssl.ocsp': 'true' } },
  { set: { 'authProvider.1': 'com.example.LdapProvider' } },
])('members with %j can still connect to other hosts', (settings) => {
  expect(canConfine({ ...DEFAULT_SETTINGS, ...settings }, undefined)).toBe(false);
});

it.each([
  ['shop_default', 'bridge', true],
  ['lan', 'macvlan', false],
  ['shared', 'overlay', false],
  ['kind', 'bridge', false],
])('members on network "%s" with the driver %s are confined: %s', (name, driver, expected) => {
  expect(canConfine(DEFAULT_SETTINGS, { id: '1', name, driver, labels: {}, createdAt: '' })).toBe(expected);
});
