/** How the web UI measures the servers. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { MemberLoad } from '../../../src/operations/top/index.js';
import { findLateServers } from '../../../src/ui/feeds/doctor.js';
import { SampleHistory } from '../../../src/ui/samples.js';
import { SharedWatch } from '../../../src/ui/shared-watch.js';

const METRICS = { requestsPerSecond: 5, readLatencyMs: 1, writeLatencyMs: null, connections: 2 };
const LOAD = { id: null, address: 'zk:2181', ...METRICS } as MemberLoad;
const clusterAt = (epoch: number | null) => ({ epoch, members: [{ id: 3, address: 'zk:2181' }] });

describe('the history of samples', () => {
  it('keeps unknown values unknown, and marks an epoch once', () => {
    const history = new SampleHistory();
    history.add(1, [LOAD], clusterAt(1));
    history.add(2, [], clusterAt(null));
    history.add(3, [LOAD], clusterAt(2));
    history.add(4, [LOAD], clusterAt(2));
    expect(history.samples.map(({ members }) => members[3])).toEqual([METRICS, undefined, METRICS, METRICS]);
    expect(history.samples.map(({ newEpoch }) => newEpoch)).toEqual([null, null, 2, null]);
  });

  it('drops samples after 15 minutes', () => {
    const history = new SampleHistory();
    for (const minutes of [0, 10, 20]) history.add(minutes * 60_000, [LOAD], clusterAt(1));
    expect(history.samples).toHaveLength(2);
  });
});

describe('a shared watch', () => {
  it('measures at its active pace only while a feed follows it', async () => {
    const stopped = new AbortController();
    onTestFinished(() => stopped.abort());
    let count = 0;
    async function* measure(): AsyncGenerator<number> {
      for (;;) {
        count += 1;
        yield count;
      }
    }
    const watch = new SharedWatch<number>();
    void watch.run(measure, () => ({ activeMs: 1, idleMs: 3_600_000 }), stopped.signal);
    await new Promise((resolve) => setTimeout(resolve, 30));
    expect(count).toBe(1);
    for await (const value of watch.follow(stopped.signal)) if (value >= 3) break;
  });
});

describe('the doctor of the web UI', () => {
  const server = { name: 'zk:2181', status: undefined, metrics: undefined, rejectedWords: [], hasTimedOut: false };
  const responding = { ...server, status: {} as never };

  it.each([
    ['has timed out', { ...server, hasTimedOut: true }, null, true],
    ['has responded only to the status check', server, 'leader', true],
    ['has not responded to mntr', responding, 'leader', true],
    ['does not allow mntr', { ...responding, rejectedWords: ['mntr'] }, 'leader', false],
    ['is stopped', server, null, false],
  ])('decides whether to check a server again that %s', (_, facts, mode, isLate) => {
    expect(findLateServers([facts], [{ address: 'zk:2181', mode }])).toEqual(isLate ? ['zk:2181'] : []);
  });
});
