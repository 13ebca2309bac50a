/**
 * Many zkd processes contend for one lock, while holders are killed and stopped, session timeouts change, the leader of
 * the ensemble dies, and followers are partitioned.
 */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { retryUntil, waitUntil } from '../../../src/runtime/async/retry-until.js';
import { readDeclaration } from '../../../src/servers/sessions/index.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { openServerProxy } from '../../integration/zookeeper/proxy.js';
import { addressOf, cutOff } from '../machines/network-cut.js';
import { docker, fetchStatus, type Cluster, type Ensembles } from '../scenario.js';
import { expectNoOverlap, makeTermLog } from '../term-log.js';
import { startZkd } from '../zkd.js';

const SESSION_MS = 6000;
/** The shortest session timeout that leaves time to stop a command. */
const SHORT_SESSION_MS = 4000;
/** Returns the longest allowed time from a holder's failure to the start of the next holder. */
const boundMs = (tickMs: number): number => SESSION_MS + 1.5 * tickMs + 1000;
/** The longest time that an election of the ensemble may take, including its aftereffects. */
const ELECTION_MS = 15_000;

/** A fault that hits the current lock holder or the ensemble. */
export type ContentionFault =
  | 'kill the holder'
  | 'stop the holder'
  | 'change the session time'
  | 'kill the leader'
  | 'cut a follower off';

export interface Contention {
  readonly ensembles: Ensembles;
  readonly cluster: Cluster;
  readonly tickMs: number;
  readonly contenders: number;
  /** The faults in order. After a fault of a holder, the scenario waits until the next contender has the lock. */
  readonly faults: Iterable<ContentionFault>;
  /**
   * Whether the contenders connect through proxies, which a change of the session timeout needs. The proxies run in
   * this process, and cannot keep up with dozens of contenders, because the start of each one blocks them.
   */
  readonly usesProxies?: boolean;
  /**
   * The pause between two faults, during which many contenders hold the lock briefly. Without it, no holder releases
   * the lock before the last fault.
   */
  readonly pauseMs?: number;
  /** What a busy machine may add to the time from one holder to the next. */
  readonly toleranceMs?: number;
}

export interface ContentionResult {
  readonly terms: number;
  /** The times from the kill of a holder to the start of the next one, if the ensemble was undisturbed meanwhile. */
  readonly handOversMs: readonly number[];
}

/**
 * Expects that no two commands ran at the same time, that they ran in the order of their numbers, and that a killed
 * holder was followed by the next one within the bound.
 */
export async function contend({
  ensembles,
  cluster,
  tickMs,
  contenders,
  faults,
  usesProxies = false,
  pauseMs,
  toleranceMs = 0,
}: Contention): Promise<ContentionResult> {
  const log = await makeTermLog(ensembles);
  const path = `/contended-${contenders}`;
  const session = await openSession({
    servers: parseConnectString(cluster.connect).servers,
    sessionTimeoutMs: 30_000,
    timeoutMs: 30_000,
  });
  const line = log.beat('${ZKD_LOCK_NODE##*-lock-}', pauseMs === undefined ? undefined : 200);
  const { servers } = parseConnectString(cluster.connect);
  const proxies = usesProxies ? await Promise.all(servers.map((server) => openServerProxy([server]))) : [];
  const addresses = usesProxies ? proxies.map(({ address }) => address) : servers;
  const connect = addresses.map(({ host, port }) => `${host}:${port}`).join();
  let grantedMs = SESSION_MS;
  const codes = new Map<number, number>();
  const stopped = new Set<number>();
  let isOver = false;
  const contender = async (_: unknown, index: number): Promise<void> => {
    // Simultaneous starts would leave no CPU time for the contenders that have connected, or for their proxies.
    await sleep(250 * index);
    while (!isOver) {
      const running = startZkd(
        ['lock', 'run', path, '--session-timeout', `${SESSION_MS}ms`, '--wait', '60s', '--', 'bash', '-c', line],
        {
          env: { ZKD_CONNECT: connect },
        },
      );
      const { exitCode = 137 } = await running;
      codes.set(exitCode, (codes.get(exitCode) ?? 0) + 1);
    }
  };
  const running = Array.from({ length: contenders }, contender);
  // After a failure, the contenders would otherwise keep restarting through all later tests.
  ensembles.defer(async () => {
    isOver = true;
    await log.release();
  });
  const kills: number[] = [];
  const disturbances: number[] = [];
  /** Returns the pid of the lock holder, once its command has started and unless the holder was stopped. */
  const findHolder = async (): Promise<number | undefined> => {
    const { children } = await session.children(path);
    const [first = ''] = [...children].sort((a, b) => (a.slice(-10) < b.slice(-10) ? -1 : 1));
    const hasStarted = (await log.terms()).some(({ id }) => id === first.slice(-10));
    const pid = hasStarted ? readDeclaration((await session.get(`${path}/${first}`)).data)?.pid : undefined;
    return pid == null || stopped.has(pid) ? undefined : pid;
  };
  /** Describes the contenders in the queue, and the states of their processes. */
  const describeQueue = async (): Promise<string> => {
    const startedIds = new Set((await log.terms()).map(({ id }) => id));
    const { children } = await session.children(path);
    const contenders = children.map(async (name) => {
      const { data, stat } = await session.get(`${path}/${name}`);
      const pid = readDeclaration(data)?.pid;
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => 'State: gone');
      const state = /State:\s*(.*)/.exec(status)?.[1];
      return `${name.slice(-10)} ${stat.ephemeralOwner} pid ${pid} ${state}${startedIds.has(name.slice(-10)) ? ', has started' : ''}`;
    });
    return (await Promise.all(contenders)).sort().join('\n');
  };
  const describeContention = async (sinceMs: number): Promise<string> => {
    const terms = await log.terms();
    const since = terms.filter(({ firstMs }) => firstMs > sinceMs).length;
    const queue = await describeQueue().catch(String);
    return `for ${Date.now() - sinceMs} ms; ${since} of ${terms.length} terms began meanwhile; exit codes ${JSON.stringify([...codes])}; in the queue:\n${queue}`;
  };
  const signalHolder = async (name: 'SIGKILL' | 'SIGSTOP'): Promise<number> => {
    const pollHolder = () => findHolder().catch(() => undefined);
    const pollOptions = { timeoutMs: boundMs(tickMs) + ELECTION_MS + toleranceMs, intervalMs: 50 };
    const sinceMs = Date.now();
    const pid =
      (await retryUntil(pollHolder, pollOptions)) ??
      expect.fail(`nobody has the lock ${await describeContention(sinceMs)}`);
    const atMs = Date.now();
    signal(pid, name);
    if (name === 'SIGSTOP') stopped.add(pid);
    const hasNext = async (): Promise<boolean> => (await log.terms()).some(({ firstMs }) => firstMs > atMs);
    if (!(await waitUntil(hasNext, pollOptions))) expect.fail('no other contender got the lock');
    // The stopped holder continues at the worst time, when another contender has the lock.
    if (name === 'SIGSTOP') signal(pid, 'SIGCONT');
    return atMs;
  };
  // On a busy machine, many contenders may take a minute to start. That does not count as a hand-over.
  const startupTerms = pauseMs === undefined ? 0 : contenders;
  const hasStarted = async (): Promise<boolean> => (await log.terms()).length > startupTerms;
  const startedAtMs = Date.now();
  if (!(await waitUntil(hasStarted, { timeoutMs: 180_000, intervalMs: 100 })))
    expect.fail(`the contenders have not started ${await describeContention(startedAtMs)}`);
  for (const fault of faults) {
    if (pauseMs !== undefined) await sleep(pauseMs);
    if (fault === 'kill the holder') kills.push(await signalHolder('SIGKILL'));
    else if (fault === 'stop the holder') await signalHolder('SIGSTOP');
    else {
      disturbances.push(Date.now());
      if (fault === 'kill the leader') await killLeader(cluster);
      else if (fault === 'cut a follower off') await cutFollowerOff(cluster);
      else {
        grantedMs = grantedMs === SESSION_MS ? SHORT_SESSION_MS : SESSION_MS;
        await Promise.any(proxies.map((proxy) => proxy.shorten(grantedMs)));
      }
      disturbances.push(Date.now());
    }
  }
  isOver = true;
  await log.release();
  await Promise.all(running);
  await Promise.all([session.close(), ...proxies.map((proxy) => proxy.close())]);
  const terms = await log.terms();
  expectNoOverlap(terms);
  const numbers = terms.map(({ id }) => Number(id));
  expect(numbers).toEqual([...numbers].sort((a, b) => a - b));
  const maxMs = boundMs(tickMs) + toleranceMs;
  const isQuiet = (atMs: number): boolean => disturbances.every((one) => one < atMs - ELECTION_MS || one > atMs);
  const handOversMs = kills.filter(isQuiet).flatMap((atMs) => {
    const next = terms.find(({ firstMs }) => firstMs > atMs);
    return next ? [Math.round(next.firstMs - atMs)] : [];
  });
  expect(handOversMs).not.toEqual([]);
  expect(handOversMs.filter((ms) => ms > maxMs)).toEqual([]);
  expect(
    [...codes.keys()].filter((code) => ![0, 7, 8, 137].includes(code)),
    `exit codes ${JSON.stringify([...codes])}`,
  ).toEqual([]);
  return { terms: terms.length - startupTerms, handOversMs };
}

async function modesOf(cluster: Cluster) {
  const { members } = (await fetchStatus(cluster.name)).cluster;
  return {
    leader: members.find(({ mode }) => mode === 'leader'),
    follower: members.find(({ mode }) => mode === 'follower'),
  };
}

/** Kills the leader, and starts it again when another member leads. */
async function killLeader(cluster: Cluster): Promise<void> {
  const { leader } = await modesOf(cluster);
  if (!leader) return;
  await docker('kill', leader.container);
  await retryUntil(async () => (await modesOf(cluster)).leader, { timeoutMs: ELECTION_MS, intervalMs: 100 });
  await docker('start', leader.container);
}

async function cutFollowerOff(cluster: Cluster): Promise<void> {
  const { leader, follower } = await modesOf(cluster);
  if (!leader || !follower) return;
  const heal = await cutOff(follower.container, await addressOf(leader.container));
  await sleep(8000);
  await heal();
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The process has already exited.
  }
}
