import { describe, expect, it } from 'vitest';
import { findCustomSettingWarnings } from '../../../../src/cluster/model/custom-settings.js';

const warningsFor = (key: string, value: string): string[] => findCustomSettingWarnings({ set: { [key]: value } });

describe('a value that ZooKeeper misreads', () => {
  it.each([
    ['enforceQuota', 'yes', 'as false; write true'],
    ['enforceQuota', '1', 'write true'],
    ['enforceQuota', '"true"', 'write true'],
    ['enforceQuota', 'true # for billing', 'write true'],
    ['digest.enabled', 'ture', 'write true or false'],
    ['ssl.quorum.hostnameVerification', 'on', 'write true'],
    ['kerberos.removeHostFromPrincipal', 'True', 'write true'],
    ['syncEnabled', 'no', 'write false'],
    ['admin.enableServer', 'False', 'as true; write false'],
    ['forceSync', 'false', 'as yes; write no'],
    ['leaderServes', 'NO', 'write no'],
    ['jute.maxbuffer', '4M', 'with its default; write 4194304'],
    ['jute.maxbuffer', '1.5MiB', 'write 1572864'],
    ['jute.maxbuffer', '4e6', 'write 4000000'],
    ['jute.maxbuffer', '4G', 'write a whole number of bytes up to 2147483647'],
    ['jute.maxbuffer', '2147483648', 'write a whole number of bytes up to 2147483647'],
    ['jute.maxbuffer', '04194304', 'octal number; write 4194304'],
    ['preAllocSize', '64M', 'write 65536'],
    ['preAllocSize', '0x400', 'write 1024'],
    ['snapSizeLimitInKb', '4 GB', 'write 4194304'],
    ['snapCount', '100k', 'write 100000'],
    ['snapCount', '0100', 'octal number; write 100'],
    ['snapCount', '10m', 'write a whole number from 2 to 2147483647'],
    ['znode.container.checkIntervalMs', '1m', 'write 60000'],
    ['watcherCleanIntervalInSeconds', '5m', 'write 300'],
    ['commitLogCount', '100', 'write a whole number from 500 to 2147483647'],
    ['autopurge.snapRetainCount', '1', 'write a whole number from 3 to 2147483647'],
    ['snapshotSizeFactor', '0,5', 'write a number up to 1, such as 0.33'],
    ['snapshotSizeFactor', '2', 'write a number up to 1, such as 0.33'],
    ['snapshot.compression.method', 'gzip', 'write gz or snappy'],
  ])('gets the right spelling: %s=%s', (key, value, ending) => {
    const [warning = '', ...others] = warningsFor(key, value);
    expect(warning).toContain(`Setting "${key}" `);
    expect(warning.slice(-ending.length)).toBe(ending);
    expect(others).toEqual([]);
  });

  it.each([
    ['-Djute.maxbuffer=4_194_304', 'write 4194304'],
    ['-Dzookeeper.enforceQuota=yes', 'write true'],
    ['-Dzookeeper.extendedTypesEnabled', 'write true'],
    ['-Dzookeeper.skipACL=true', 'write yes'],
    ['-Dzookeeper.multiAddress.enabled=on', 'as false; write true'],
    ['-Dfsync.warningthresholdms=2s', 'write 2000'],
  ])('gets the right spelling in the Java option %s', (option, ending) => {
    const warnings = findCustomSettingWarnings({ javaOptions: `-Xss1m ${option}` });
    expect(warnings).toEqual([expect.stringMatching(`^Java option ${option.split('=')[0]} .*${ending}$`)]);
  });

  it('is not revealed by the spelling if the setting counts as a secret', () => {
    expect(warningsFor('snapCount', '77k # password=hunter77')).toEqual([expect.not.stringContaining('77')]);
  });
});

describe('a value that has the intended effect', () => {
  it.each([
    ['enforceQuota', 'TRUE'],
    ['enforceQuota', 'no'],
    ['enforceQuota', ''],
    ['digest.enabled', 'off'],
    ['syncEnabled', 'False'],
    ['forceSync', 'true'],
    ['forceSync', 'no'],
    ['admin.enableServer', 'yes'],
    ['jute.maxbuffer', '0x400000'],
    ['jute.maxbuffer', '#400000'],
    ['jute.maxbuffer', '+2147483647'],
    ['snapCount', '007'],
    ['preAllocSize', '0100'],
    ['snapSizeLimitInKb', '4294967296'],
    ['txnLogSizeLimitInKb', '-1'],
    ['flushDelay', '0'],
    ['snapshotSizeFactor', '.5f'],
    ['snapshotSizeFactor', '-1'],
    ['snapshot.compression.method', 'GZ'],
    ['snapshot.compression.method', 'none'],
    ['constructor', 'yes'],
  ])('gets no warning: %s=%s', (key, value) => {
    expect(warningsFor(key, value)).toEqual([]);
  });

  it.each(['-Djute.maxbuffer=4M -Djute.maxbuffer=4194304', '-DsnapCount=1k', '-Dzookeeper.syncEnabled=yes'])(
    'gets no warning from an option that the server does not read: %s',
    (javaOptions) => expect(findCustomSettingWarnings({ javaOptions })).toEqual([]),
  );
});
