import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { memberFiles } from '../../../../src/cluster/member/files.js';
import type { ExplicitSettings } from '../../../../src/cluster/model/settings.js';
import {
  checkConfiguration,
  formatZooCfg,
  parseProperties,
  staticSettings,
  superCredential,
  superDigest,
} from '../../../../src/cluster/member/zoo-cfg.js';
import { sampleMembers, sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const CREDENTIAL = 'super:secret';

const settingsOf = (overrides: ExplicitSettings) => ({ ...sampleRecord(overrides).settings, internalPort: 2181 });

const zooCfg = (overrides: ExplicitSettings = {}): string => {
  const record = sampleRecord(overrides);
  return formatZooCfg(settingsOf(overrides), sampleMembers(record), CREDENTIAL);
};

describe('zoo.cfg', () => {
  it('has the expected text for three members and an observer', () => {
    expect(zooCfg({ observers: 1, tickTimeMs: 500, set: { maxSessionTimeout: '60000' } })).toBe(`dataDir=/data
dataLogDir=/datalog
tickTime=500
initLimit=10
syncLimit=5
autopurge.snapRetainCount=10
autopurge.purgeInterval=1
maxClientCnxns=0
standaloneEnabled=false
db.autocreate=false
reconfigEnabled=true
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr,conf,cons,dump,wchc,ruok,stat,envi,hash
DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=
maxSessionTimeout=60000
server.1=zkd-zk-1:2888:3888:participant;zkd-zk-1:2181
server.2=zkd-zk-2:2888:3888:participant;zkd-zk-2:2182
server.3=zkd-zk-3:2888:3888:participant;zkd-zk-3:2183
server.4=zkd-zk-4:2888:3888:observer;zkd-zk-4:2184
`);
  });

  it.each([
    [{ size: 1 }, 'true'],
    [{ size: 1, growable: true }, 'false'],
    [{ size: 1, observers: 1 }, 'false'],
    [{ size: 2 }, 'false'],
    [{ size: 3, growable: true }, 'false'],
  ])('of %j has standaloneEnabled=%s', (overrides, value) => {
    expect(parseProperties(zooCfg(overrides)).get('standaloneEnabled')).toBe(value);
  });

  it('lets a setting from --set override a default', () => {
    const text = zooCfg({ set: { initLimit: '20', 'admin.enableServer': 'true' } });
    expect(text.match(/^initLimit=.*$/gm)).toEqual(['initLimit=20']);
    expect(text.match(/^admin\.enableServer=.*$/gm)).toEqual(['admin.enableServer=true']);
  });

  it('does not let a value that ends in a backslash swallow the next line', () => {
    expect(zooCfg({ size: 1, set: { oraclePath: 'C:\\x\\' } })).toContain('\noraclePath=C:\\\\x\\\\\nserver.1=');
  });

  it('escapes the characters outside ASCII in a setting that only zoo.cfg can pass', () => {
    const text = zooCfg({ set: { 'metricsProvider.realm': 'é😀' } });
    expect(text).toContain('\nmetricsProvider.realm=\\u00e9\\ud83d\\ude00\n');
    expect(parseProperties(text).get('metricsProvider.realm')).toBe('é😀');
  });

  it('never skips ACLs and never listens on 0.0.0.0', () => {
    expect(zooCfg()).not.toMatch(/skipACL|0\.0\.0\.0/);
  });
});

describe('the super-user credential', () => {
  it('is digested as ZooKeeper’s DigestAuthenticationProvider does', () => {
    // These are the results of DigestAuthenticationProvider.generateDigest, as many tutorials print them.
    expect(superDigest('super:test')).toBe('super:D/InIHSb7yEEbrWz8b9l71RjZJU=');
    expect(superDigest('super:admin')).toBe('super:xQJmxLMiHGwaqBvst5y6rkB6HQs=');
  });

  it('uses all the random bytes', () => {
    expect(superCredential(Buffer.alloc(24, 0xff))).toBe(`super:${'_'.repeat(32)}`);
    expect(superCredential(Buffer.alloc(24))).not.toBe(superCredential(Buffer.alloc(24, 1)));
  });
});

describe('parsing properties', () => {
  it('handles escapes, spaces, comments and CRLF as ZooKeeper does', () => {
    const text =
      '#Mon Jan 01\r\n! also\r\n\r\n  tickTime = 2000 \r\ndataDir:/data\nsuper=super\\:x\\=y\nempty=\nnothing\n';
    expect([...parseProperties(text)]).toEqual([
      ['tickTime', '2000'],
      ['dataDir', '/data'],
      ['super', 'super:x=y'],
      ['empty', ''],
    ]);
  });

  it('reads back what was written, for any given settings', async () => {
    const set = fc.dictionary(
      fc.stringMatching(/^metricsProvider\.[\w.-]{0,12}$/),
      fc.stringMatching(/^([\wé:,./=\\-]( ?[\wé:,./=\\-]){0,10})?$/),
    );
    await fc.assert(
      fc.property(set, (overrides) => {
        const settings = settingsOf({ set: overrides });
        const parsed = parseProperties(formatZooCfg(settings, [], CREDENTIAL));
        expect(Object.fromEntries(parsed)).toEqual(Object.fromEntries(staticSettings(settings, CREDENTIAL)));
      }),
    );
  });

  it('never throws, whatever the text', () =>
    fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => void parseProperties(text))));
});

describe('checking the configuration of a member', () => {
  const settings = settingsOf({ set: { snapCount: '1000' } });
  const desired = { id: 2, settings, credential: CREDENTIAL };
  const asWritten = zooCfg({ set: { snapCount: '1000' } });
  /** The file as ZooKeeper leaves it after its first start: without server lines, and in another order. */
  const asBooted = `${asWritten
    .split('\n')
    .filter((line) => !line.startsWith('server.'))
    .reverse()
    .join('\n')}\ndynamicConfigFile=/conf/zoo.cfg.dynamic.100000000\n`;

  it.each([
    ['as it was written', asWritten],
    ['as ZooKeeper rewrote it', asBooted],
  ])('finds nothing wrong %s', (_, text) => {
    expect(checkConfiguration({ zooCfg: text, myid: '2\n' }, desired)).toEqual({
      missing: false,
      wrongMyid: null,
      edited: [],
    });
  });

  it('finds what is missing', () => {
    expect(checkConfiguration({ zooCfg: undefined, myid: '2' }, desired)).toEqual({
      missing: true,
      wrongMyid: null,
      edited: [],
    });
    expect(checkConfiguration({ zooCfg: asWritten, myid: undefined }, desired)).toMatchObject({
      missing: true,
      wrongMyid: null,
    });
  });

  it('finds the data of another member', () => {
    expect(checkConfiguration({ zooCfg: asWritten, myid: '3\n' }, desired)).toMatchObject({ wrongMyid: '3' });
    expect(checkConfiguration({ zooCfg: asWritten, myid: '' }, desired)).toMatchObject({ wrongMyid: '' });
  });

  it('lists the edited keys, including those from --set', () => {
    const text = asBooted
      .replace('tickTime=2000', 'tickTime=3000')
      .replace('snapCount=1000\n', '')
      .concat('added=by hand\n');
    expect(checkConfiguration({ zooCfg: text, myid: '2' }, desired).edited).toEqual(['tickTime', 'snapCount']);
  });
});

describe('the files of a member', async () => {
  const record = sampleRecord();
  const members = sampleMembers(record);
  const [member] = members;
  const files = member
    ? await memberFiles(
        member,
        members,
        record,
        { credential: async () => CREDENTIAL, keys: async () => undefined, privateValues: async () => new Map() },
        [],
      )
    : [];

  it('end with zoo.cfg, so that its presence implies the others', () => {
    expect(files.map(({ path }) => path)).toEqual([
      '/conf',
      '/data',
      '/datalog',
      '/datalog/initialize',
      '/data/myid',
      '/data/zkd-record',
      '/conf/zkd-super',
      '/conf/java.security',
      '/conf/zoo.cfg.zkd',
      '/conf/zoo.cfg',
    ]);
  });

  it('keep Java from caching addresses, because members may restart with those of each other', () => {
    const security = files.find(({ path }) => path === '/conf/java.security');
    expect(security?.content).toBe('networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=1\n');
  });

  it("belong to ZooKeeper's user, who alone can read the secret ones", () => {
    expect(files.every(({ uid, gid }) => uid === 1000 && gid === 1000)).toBe(true);
    const secret = files.filter(
      ({ content }) => String(content).includes('secret') || String(content).includes('superDigest'),
    );
    expect(secret.map(({ path, mode }) => [path, mode])).toEqual([
      ['/conf/zkd-super', 0o600],
      ['/conf/zoo.cfg.zkd', 0o600],
      ['/conf/zoo.cfg', 0o600],
    ]);
  });
});
