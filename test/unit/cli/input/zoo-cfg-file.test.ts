import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseZooCfgFile } from '../../../../src/cli/input/zoo-cfg-file.js';
import { checkSettings } from '../../../../src/cluster/model/check-settings.js';
import { hasPrivateEntries } from '../../../../src/cluster/model/private-values.js';
import { DEFAULT_SETTINGS } from '../../../../src/cluster/model/settings.js';
import { ZkdError } from '../../../../src/errors.js';
import { failureOf } from '../../../support/failure-of.js';

describe('a file for --zoo-cfg', () => {
  it('is read by the rules of Java, without the keys that zkd manages', () => {
    const lines = [
      '# the old ensemble',
      'tickTime = 500 ',
      'dataDir=/var/lib/zookeeper',
      'snapCount=1',
      'snapCount: 5000  ',
      'initLimit 20',
      '4lw.commands.whitelist=isro, \\',
      '  wchs',
      'server.1=zoo1:2888:3888',
      'server.2=zoo2:2888:3888',
    ];
    const { settings, skipped } = parseZooCfgFile(lines.join('\r\n'), 'zoo.cfg');
    expect(settings).toEqual({
      tickTimeMs: 500,
      set: { snapCount: '5000', initLimit: '20', '4lw.commands.whitelist': 'isro, wchs' },
    });
    expect([...skipped.values()]).toEqual([['dataDir'], ['server.1', 'server.2']]);
  });

  it('names the keys that ZooKeeper ignores in the file, and applies them', () => {
    const text = 'zookeeper.forceSync=no\njute.maxbuffer=4194304\nsnapCount=5\nzookeeper.skipACL=yes';
    const { settings, activated } = parseZooCfgFile(text, 'zoo.cfg');
    expect(activated).toEqual(['zookeeper.forceSync', 'jute.maxbuffer']);
    expect(settings.set).toEqual({ forceSync: 'no', 'jute.maxbuffer': '4194304', snapCount: '5' });
  });

  it('may have connection_throttle_tokens, which is no secret', () => {
    const { settings } = parseZooCfgFile('connection_throttle_tokens=100', 'zoo.cfg');
    expect([settings.set, hasPrivateEntries(settings)]).toEqual([{ connection_throttle_tokens: '100' }, false]);
  });

  it("may be Kafka's stock file, also for a secure ensemble", () => {
    const text = 'dataDir=/tmp/zookeeper\nclientPort=2181\nmaxClientCnxns=0\nadmin.enableServer=false';
    const check = (file: string) => () =>
      checkSettings({ ...DEFAULT_SETTINGS, ...parseZooCfgFile(file, 'zookeeper.properties').settings, secure: true });
    expect(check(text)).not.toThrow();
    expect(check('admin.enableServer=true')).toThrow('cannot be used with --secure');
  });

  it.each([
    ['a=1\njavax.net.ssl.keyStorePassword=a hunter2', 'line 2: Setting "javax.net.ssl.keyStorePassword"'],
    ['Server {\n  user_shop="hunter2";\n};', 'line 3'],
    ['Server { a.DigestLoginModule required user_shop="hunter2"; };', 'it is a JAAS file'],
    ['\u0005\u0002\0\0hunter2', 'the file is binary'],
    ['-----BEGIN PRIVATE KEY-----\nMIIE/hunter2+\n-----END PRIVATE KEY-----', 'line 2'],
    ['tickTime=5', 'line 1: Tick time'],
    ['# nothing', 'no settings'],
  ])('%j is rejected without its secrets', async (text, problem) => {
    const { code, message } = await failureOf(() => parseZooCfgFile(text, 'zoo.cfg'));
    expect([code, message]).toEqual(['usage', expect.stringContaining(problem)]);
    expect(message).not.toContain('hunter2');
  });

  it('never adds a line to the zoo.cfg of a member', async () => {
    const part = fc.constantFrom('a', 'tickTime', 'dataDir', '=', ':', ' ', '\\', '\\n', '\\u000d', '\n', '#', '1');
    const readSet = (text: string) => {
      try {
        return parseZooCfgFile(text, 'zoo.cfg').settings.set;
      } catch (error) {
        if (error instanceof ZkdError && error.code === 'usage') return {};
        throw error;
      }
    };
    await fc.assert(
      fc.property(fc.array(part), (parts) => {
        const set = readSet(parts.join('')) ?? {};
        expect(Object.entries(set).join()).not.toMatch(/[\r\n]/);
        expect(Object.keys(set)).not.toContain('dataDir');
      }),
      { numRuns: 2000 },
    );
  });
});
