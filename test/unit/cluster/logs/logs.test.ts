/** Reading and following logs on a fake engine, with a clock that makes long waits short. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readLogs, type LogsRequest } from '../../../../src/cluster/logs/logs.js';
import type { MemberLine } from '../../../../src/servers/log-streams/log-merge.js';
import { ZkdError } from '../../../../src/errors.js';
import { systemClock, type Clock } from '../../../../src/runtime/async/retry-until.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

/** A clock that runs a hundred times as fast. */
const quick: Clock = {
  now: () => performance.now() * 100,
  sleep: (ms, signal) => systemClock.sleep(ms / 100, signal),
};

let world: World;
let over: AbortController;
let followers: Promise<void>[];
beforeEach(async () => {
  over = new AbortController();
  followers = [];
  world = createWorld();
  await world.up({ explicitSettings: { size: 3 } });
});
// A follower that kept running would poll every few milliseconds, even during the tests of other files.
afterEach(async () => {
  over.abort();
  await Promise.allSettled(followers);
});

const never = new AbortController().signal;
const request = (overrides: Partial<LogsRequest> = {}): LogsRequest => ({
  name: 'zk',
  members: [],
  follow: false,
  ...overrides,
});
const summarize = (lines: readonly MemberLine[]): string[] => lines.map(({ member, line }) => `${member} ${line}`);

async function read(overrides: Partial<LogsRequest> = {}): Promise<string[]> {
  const lines: MemberLine[] = [];
  for await (const batch of readLogs(request(overrides), { engine: world.engine, signal: never })) lines.push(...batch);
  return summarize(lines);
}

/** Follows the logs in the background, and lets a test wait for a line. */
function follow(overrides: Partial<LogsRequest> = {}, signal = over.signal, clock = quick) {
  const lines: MemberLine[] = [];
  const engine: boolean[] = [];
  const end = (async () => {
    const context = {
      engine: world.engine,
      signal,
      clock,
      onEngineAvailability: (isAvailable: boolean) => void engine.push(isAvailable),
    };
    for await (const batch of readLogs(request({ follow: true, ...overrides }), context)) lines.push(...batch);
  })();
  followers.push(end);
  end.catch(() => undefined);
  const sees = (line: string) => expect.poll(() => summarize(lines), { timeout: 3000, interval: 5 }).toContain(line);
  return { lines: () => summarize(lines), engine, end, sees };
}

const writeLog = (member: number, line: string): void => world.engine.log(`zkd-zk-${member}`, line);

describe('the logs of an ensemble', () => {
  beforeEach(() => {
    writeLog(2, 'a');
    writeLog(1, 'b');
    writeLog(3, 'c');
    writeLog(1, 'd');
  });

  it('are interleaved by time', async () => expect(await read()).toEqual(['2 a', '1 b', '3 c', '1 d']));

  it('can be limited to some members', async () => {
    expect(await read({ members: [1] })).toEqual(['1 b', '1 d']);
    expect(await read({ members: [3, 2] })).toEqual(['2 a', '3 c']);
  });

  it('can be limited to the last lines of each member, or to those since a time', async () => {
    expect(await read({ tail: 1 })).toEqual(['2 a', '3 c', '1 d']);
    expect(await read({ tail: 0 })).toEqual([]);
    const since = world.engine.container('zkd-zk-3').log.at(-1)?.time;
    expect(await read({ since })).toEqual(['3 c', '1 d']);
  });

  it('include exited members, but not removed containers', async () => {
    await world.engine.killContainer('zkd-zk-1', 'KILL');
    await world.engine.removeContainer('zkd-zk-2', { force: true });
    expect(await read()).toEqual(['1 b', '3 c', '1 d']);
  });

  it('are empty if the ensemble is down', async () => {
    await world.down();
    expect(await read()).toEqual([]);
  });

  it('reject with not-found if the ensemble or a member does not exist', async () => {
    expect(await failureOf(read({ name: 'other' }))).toMatchObject({
      code: 'not-found',
      details: { cluster: 'other' },
    });
    expect(await failureOf(read({ members: [1, 4] }))).toMatchObject({
      code: 'not-found',
      details: { cluster: 'zk', member: 4 },
    });
  });
});

describe('following the logs', () => {
  it('continues after the existing lines, without repeating any', async () => {
    writeLog(1, 'past');
    const { sees, lines } = follow();
    await sees('1 past');
    writeLog(2, 'now');
    await sees('2 now');
    expect(lines()).toEqual(['1 past', '2 now']);
    await world.down();
  });

  it('starts with new lines if tail is 0', async () => {
    writeLog(1, 'past');
    const { sees, lines } = follow({ tail: 0 });
    await expect.poll(() => world.engine.calls.filter(({ method }) => method === 'logs').length).toBeGreaterThan(3);
    writeLog(1, 'now');
    await sees('1 now');
    expect(lines()).toEqual(['1 now']);
  });

  it('continues through a restart, including the lines logged in between', async () => {
    const { sees, lines } = follow();
    writeLog(1, 'before');
    await sees('1 before');
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    writeLog(1, 'last words');
    await sees('1 last words');
    await world.engine.startContainer('zkd-zk-1');
    writeLog(1, 'after');
    await sees('1 after');
    expect(lines()).toEqual(['1 before', '1 last words', '1 after']);
  });

  it('switches to the container that replaces a removed one, and reads all its lines', async () => {
    const { sees, lines } = follow({ members: [2] });
    writeLog(2, 'old');
    await sees('2 old');
    await world.engine.removeContainer('zkd-zk-2', { force: true });
    await world.up();
    writeLog(1, 'somebody else');
    writeLog(2, 'new');
    await sees('2 new');
    expect(lines()).toEqual(['2 old', '2 new']);
  });

  it("notices a start by the engine's event, without waiting for the next poll", async () => {
    let polls = 0;
    const sleep: Clock['sleep'] = (ms, signal) => {
      if (ms <= 1000) return quick.sleep(ms, signal);
      polls += 1;
      return systemClock.sleep(3_600_000, signal);
    };
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    const { sees } = follow({}, over.signal, { ...quick, sleep });
    await expect.poll(() => polls, { interval: 5 }).toBeGreaterThan(0);
    await world.engine.startContainer('zkd-zk-1');
    writeLog(1, 'after');
    await sees('1 after');
  });

  it('continues through an engine outage, and reports its start and end once', async () => {
    const { sees, lines, engine } = follow();
    writeLog(1, 'before');
    await sees('1 before');
    const away = new ZkdError('engine-unavailable', 'Cannot reach the container engine', {
      details: { reason: 'unreachable' },
    });
    for (let time = 0; time < 3; time++) world.engine.failNext('listContainers', away);
    world.engine.failNext('logs', away);
    // Stopping a container makes the follower poll again.
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    await expect.poll(() => engine, { timeout: 3000 }).toEqual([false, true]);
    await world.engine.startContainer('zkd-zk-1');
    writeLog(1, 'after');
    await sees('1 after');
    expect(lines()).toEqual(['1 before', '1 after']);
  });

  it('ends after the last lines when the ensemble is removed', async () => {
    const { sees, end, lines } = follow();
    writeLog(1, 'before');
    await sees('1 before');
    await world.down();
    await end;
    expect(lines()).toEqual(['1 before']);
  });

  it('continues through a down that is immediately followed by an up', async () => {
    // At a hundred times the speed, a short pause of this process would pass for the removal of the ensemble.
    let pausedAt: number | undefined;
    const { sees, end } = follow({}, over.signal, { ...quick, now: () => pausedAt ?? quick.now() });
    writeLog(1, 'before');
    await sees('1 before');
    pausedAt = quick.now();
    await world.down();
    await quick.sleep(10_000);
    await world.up();
    writeLog(1, 'after');
    await sees('1 after');
    pausedAt = undefined;
    await world.down();
    await end;
  });

  it('rejects with the reason of the signal, both while following and while reading existing lines', async () => {
    const stop = new AbortController();
    const { sees, end } = follow({}, stop.signal);
    writeLog(1, 'before');
    await sees('1 before');
    const reason = new ZkdError('interrupted', 'Interrupted by SIGINT');
    stop.abort(reason);
    await expect(end).rejects.toBe(reason);
    await expect(follow({}, AbortSignal.abort(reason)).end).rejects.toBe(reason);
  });

  it('stops its readers when the consumer stops', async () => {
    writeLog(1, 'one');
    const lines = readLogs(request({ follow: true }), { engine: world.engine, signal: never, clock: quick });
    await lines.next();
    const next = lines.next();
    writeLog(1, 'two');
    await next;
    await lines.return();
    const before = world.engine.calls.length;
    writeLog(1, 'three');
    await quick.sleep(2000);
    expect(world.engine.calls.length).toBe(before);
  });

  it('gives up on a log that cannot be read at all', async () => {
    const unreadable = new ZkdError('failure', 'configured logging driver does not support reading', {
      details: { reason: 'other' },
    });
    const { sees, end } = follow();
    writeLog(1, 'before');
    await sees('1 before');
    for (let time = 0; time < 40; time++) world.engine.failNext('logs', unreadable);
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    await expect(end).rejects.toBe(unreadable);
  });
});
