import { describe, expect, it } from 'vitest';
import { groupByEnsemble, type WriteProbe } from '../../../../src/servers/health/probes/verify-ensemble.js';

const session = { id: 1n, password: Buffer.alloc(0) };

/** The first letter of a server's name is its ensemble. `zxids` has the last zxid of each. */
function group(names: string, zxids: Record<string, bigint>): Promise<string[][] | undefined> {
  const write: WriteProbe = async ({ name }) => {
    const ensemble = name.charAt(0);
    const before = zxids[ensemble];
    if (before === undefined) return { outcome: 'closed' };
    // A session, two transactions, and the end of the session.
    zxids[ensemble] = before + 4n;
    return { outcome: 'done', session, zxids: { first: before + 2n, last: before + 4n } };
  };
  const servers = names
    .split(' ')
    .map((name) => ({ name, address: { host: name, port: 1 }, isBalanced: false, states: [], mayBeUnused: false }));
  return groupByEnsemble(servers, write);
}

describe('the order of writes', () => {
  it('shows that servers are one ensemble', async () => {
    expect(await group('a1 a2 a3', { a: 0n })).toEqual([['a1', 'a2', 'a3']]);
  });

  it('separates two ensembles, however close their zxids are', async () => {
    for (let b = 0n; b < 40n; b += 1n) {
      expect(await group('a1 b2', { a: 20n, b })).toEqual([['a1'], ['b2']]);
      expect(await group('b1 a2 a3', { a: 20n, b })).toEqual([['a2', 'a3'], ['b1']]);
    }
  });

  it('shows nothing if a write fails', async () => {
    expect(await group('a1 b2', { a: 0n })).toBeUndefined();
  });
});
