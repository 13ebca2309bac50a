import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkSettings } from '../../../../src/cluster/model/check-settings.js';
import { HOST_FILES } from '../../../../src/cluster/model/host-files.js';
import { DEFAULT_SETTINGS } from '../../../../src/cluster/model/settings.js';
import { failureOf } from '../../../support/failure-of.js';

describe('--volume', () => {
  it('reads back what it has formatted, with any characters in the paths', async () => {
    const name = fc.stringMatching(/^[a-z][a-z, "$ü]{0,8}$/);
    await fc.assert(
      fc.property(fc.uniqueArray(name), (names) => {
        const files = HOST_FILES.parse(names.map((each) => `/srv/${each}:/opt/${each}:ro`).join('\n'));
        expect(files).toHaveLength(names.length);
        expect(HOST_FILES.parse(HOST_FILES.format?.(files) ?? '')).toEqual(files);
      }),
    );
  });

  it.each([
    ['./a:/conf/a', ':ro at the end'],
    ['./a:/conf/a:rw', ':ro at the end'],
    ['./a:/conf/a:ro,z', ':ro without other options'],
    ['a:/conf/a:ro', 'starts with / or ./'],
    ['./a', 'HOST:CONTAINER:ro'],
    ['./a:/data:ro', '--from-volume'],
    ['/data', '--from-volume'],
    ['./a:/conf/../datalog/x:ro', '--from-volume'],
    ['zk:/bitnami/zookeeper', '--from-volume'],
    ['./zoo.cfg:/conf/zoo.cfg:ro', '--zoo-cfg'],
    ['./conf:/conf/:ro', 'one by one'],
    ['./a:/conf/zkd-super:ro', 'another path'],
    ['./a:/conf/ca.pem:ro', 'another path'],
    ['./a:/opt/a:ro\n./b:/opt/a/b:ro', 'overlaps'],
  ])('rejects %j', async (input, advice) => {
    const { code, message, suggestions } = await failureOf(() => HOST_FILES.parse(input));
    expect([code, [message, ...suggestions].join()]).toEqual(['usage', expect.stringContaining(advice)]);
  });

  it('cannot be used on a swarm', async () => {
    const settings = { ...DEFAULT_SETTINGS, swarm: true, volume: HOST_FILES.parse('/a:/a:ro') };
    expect((await failureOf(() => checkSettings(settings))).message).toContain('--volume cannot be used with --swarm');
  });
});
