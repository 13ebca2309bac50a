import { describe, expect, it } from 'vitest';
import { isInMemory, isKept } from '../../../../../src/services/compose/zookeeper/data-at-risk.js';

const ANONYMOUS = { volumes: { '/data': 'a'.repeat(64) } };
const NAMED = { volumes: { '/data': 'shop_data' } };
const BOUND = { volumes: {}, mountSources: { '/data': '/srv/zk' } };
const mount = (source: string | undefined, target = '/data', type = 'volume') => ({ type, source, target });

describe('the data of a recreated ZooKeeper', () => {
  it.each([
    ['stays in an anonymous volume of the image', ANONYMOUS, [], ['/data'], true],
    ['stays in an anonymous volume of the file', ANONYMOUS, [mount(undefined)], [], true],
    ['stays in a volume that the file now names', ANONYMOUS, [mount('a'.repeat(64))], ['/data'], true],
    ['stays in a named volume', NAMED, [mount('shop_data')], ['/data'], true],
    ['stays in a folder of the host', BOUND, [mount('/srv/zk', '/data', 'bind')], ['/data'], true],
    ['is hidden by a new named volume', ANONYMOUS, [mount('shop_data')], ['/data'], false],
    ['is hidden by a volume further in', NAMED, [mount('shop_data'), mount('b', '/data/version-2')], [], false],
    ['is hidden by a tmpfs', ANONYMOUS, [mount(undefined, '/data', 'tmpfs')], ['/data'], false],
    ['is left in a renamed volume', NAMED, [mount('shop_other')], ['/data'], false],
    ['is left in another folder of the host', BOUND, [mount('/srv/new', '/data', 'bind')], [], false],
    ['is left in a volume that the new image lacks', ANONYMOUS, [], [], false],
    ['is removed with a container that has no volume', { volumes: {} }, [], [], false],
  ])('%s', (_title, old, mounts, imageVolumes, expected) => {
    expect(isKept('/data', old, { mounts, imageVolumes })).toBe(expected);
  });

  it('is in memory only below a tmpfs', () => {
    expect(isInMemory('/data/zk', { volumes: {}, tmpfsMounts: ['/data'] })).toBe(true);
    expect(isInMemory('/datalog', { volumes: {}, tmpfsMounts: ['/data'] })).toBe(false);
  });
});
