import { describe, expect, it } from 'vitest';
import { temporaryServerOptions, valueOfSetting } from '../../../../src/cluster/model/file-settings.js';

describe('the value of a setting', () => {
  it.each([
    ['digest.enabled', { set: { 'digest.enabled': 'a' }, javaOptions: '-Dzookeeper.digest.enabled=b' }, 'a'],
    ['digest.enabled', { javaOptions: '-Dzookeeper.digest.enabled=a -Dzookeeper.digest.enabled=b' }, 'b'],
    ['digest.enabled', { set: { 'zookeeper.digest.enabled': 'a' } }, 'a'],
    ['digest.enabled', { javaOptions: '-Ddigest.enabled=a' }, undefined],
    ['jute.maxbuffer', { set: { 'jute.maxbuffer': '1' }, javaOptions: '-Djute.maxbuffer=2' }, '2'],
    ['jute.maxbuffer', { javaOptions: '-Dzookeeper.jute.maxbuffer=2' }, undefined],
    ['file.encoding', { set: { 'file.encoding': 'GBK' } }, undefined],
  ])('%s in %j is the one that a server uses', (key, settings, expected) => {
    expect(valueOfSetting(settings, key)).toBe(expected);
  });
});

describe('a temporary server', () => {
  it("gets the source's settings that change the files, and its heap", () => {
    const options = temporaryServerOptions({
      set: { 'digest.enabled': 'no way', extendedTypesEnabled: 'TRUE' },
      javaOptions: '-Dfile.encoding=US-ASCII -Dzookeeper.closeSessionTxn.enabled=false -Xmx2g',
    });
    expect(options.split(' ')).toEqual(
      expect.arrayContaining([
        '-Dzookeeper.digest.enabled=false',
        '-Dzookeeper.extendedTypesEnabled=true',
        '-Dzookeeper.closeSessionTxn.enabled=false',
        '-Dfile.encoding=US-ASCII',
        '-Xmx2g',
      ]),
    );
  });

  it('gets no other settings, because they may need files or a network that it does not have', () => {
    const source = { set: { snapCount: '10' }, javaOptions: '-javaagent:/agent.jar -XX:+UseG1GC' };
    expect(temporaryServerOptions(source)).toBe(temporaryServerOptions({}));
  });
});
