import { describe, expect, it } from 'vitest';
import {
  countToleratedFailures,
  findIndispensable,
  isQuorum,
  parseServerConfiguration,
} from '../../../src/zookeeper/index.js';

function configure(size: number, settings: string) {
  const servers = Array.from({ length: size }, (_, index) => `server.${index + 1}=zk${index + 1}:2888:3888`);
  return parseServerConfiguration([...servers, ...settings.split(' ')].join('\n')).servers;
}

const WEIGHTED = 'group.1=1:2:3 weight.1=10 weight.2=1';
const SITES = 'group.1=1:2:3 group.2=4:5:6 group.3=7:8:9';

describe('a quorum', () => {
  it.each([
    ['is more than half of the voters', 4, '', [1, 2, 3], [1, 2]],
    ['counts no observer and no stranger', 3, 'server.4=zk4:2888:3888:observer', [1, 2], [1, 4, 5]],
    ['is more than half of the weight', 3, WEIGHTED, [1], [2, 3]],
    ['is a majority in most groups', 9, SITES, [1, 2, 4, 5], [1, 2, 3, 4, 7]],
    ['needs no group without weight', 3, 'group.1=1:2 group.2=3 weight.3=0', [1, 2], [1, 3]],
  ])('%s', (_, size, settings, enough, tooFew) => {
    expect(isQuorum(configure(size, settings), enough)).toBe(true);
    expect(isQuorum(configure(size, settings), tooFew)).toBe(false);
  });

  it('cannot lose a member with most of the weight', () => {
    expect(findIndispensable(configure(3, WEIGHTED), [1, 2, 3])).toEqual([1]);
  });

  it.each([
    [1, '', 0],
    [4, '', 1],
    [5, '', 2],
    [3, WEIGHTED, 0],
    [9, SITES, 3],
    [4, 'group.1=1:2:3 group.2=4', 0],
  ])('of %i members with "%s" tolerates %i failures', (size, settings, count) => {
    expect(countToleratedFailures(configure(size, settings))).toBe(count);
  });
});
