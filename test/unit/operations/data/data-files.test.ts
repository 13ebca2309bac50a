import { describe, expect, it } from 'vitest';
import { isSealed, logsSince, snapshotsIn, zxidIn } from '../../../../src/zookeeper/files/data-files.js';

const NAMES = ['acceptedEpoch', 'snapshot.100000000', 'snapshot.ff', 'snapshot.2000000a1.gz', 'snapshot.x', 'log.1'];

describe('the files of a server', () => {
  it('include the snapshots, compressed or not, sorted by zxid with the newest first', () => {
    expect(snapshotsIn(NAMES)).toEqual(['snapshot.2000000a1.gz', 'snapshot.100000000', 'snapshot.ff']);
    expect(zxidIn('snapshot.2000000a1.gz')).toBe(0x2000000a1n);
  });

  it.each([
    { since: 0n, logs: ['log.1', 'log.a', 'log.10'] },
    { since: 9n, logs: ['log.1', 'log.a', 'log.10'] },
    { since: 10n, logs: ['log.a', 'log.10'] },
    { since: 0x100n, logs: ['log.10'] },
  ])('include the logs with all changes after $since', ({ since, logs }) => {
    expect(logsSince(['log.10', 'log.a', 'currentEpoch', 'log.1'], since)).toEqual(logs);
  });

  it('include no logs if nothing was ever changed', () => expect(logsSince([], 5n)).toEqual([]));

  it('show by their last bytes whether a snapshot is complete, unless it is compressed', () => {
    const end = Buffer.from([0, 0, 0, 1, 0x2f]);
    expect(isSealed('snapshot.0', end)).toBe(true);
    expect(isSealed('snapshot.0', end.subarray(1))).toBe(false);
    expect(isSealed('snapshot.0.gz', end)).toBeNull();
  });
});
