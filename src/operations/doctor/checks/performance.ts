/** Checks the current performance of the servers. Pure. */
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { cmd, introduction, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { MetricsInterval } from '../../../zookeeper/index.js';
import {
  checkEachServer,
  combineFindings,
  fail,
  metricOf,
  NO_RESPONSE,
  pass,
  ranked,
  STALL_SYMPTOMS,
  tickLimitMs,
  unknown,
  unknownWithoutWord,
  warn,
  type Finding,
} from '../finding.js';
import type { ServerFacts } from '../server-facts.js';
import { checkStarvation } from './cpu.js';

const SLOW_FSYNC_MS = 100;
const SLOW_REQUEST_MS = 100;
/** ZooKeeper itself logs a warning for a stall of at least this duration. */
const LONG_STALL_MS = 1000;
const RECENT_START_MS = 600_000;
const MAX_QUEUE_LENGTH = 10;
/**
 * The minimum number of requests for a meaningful average. If there are fewer, they may all be the doctor's own
 * requests.
 */
const MIN_REQUESTS = 10;
const USE_FASTER_DISK = 'Put the transaction logs (dataLogDir) on a fast, dedicated disk';

/**
 * Returns the peak of a metric, or undefined if that peak may be old. A server keeps its maximum values until it
 * restarts.
 */
function findRecentPeak(server: ServerFacts, name: string): number | undefined {
  const { metrics, interval } = server;
  const peak = metrics?.peak(name);
  const isMaximum = metricOf(server, `max_${name}`) !== undefined;
  if (!isMaximum || interval?.increase(`max_${name}`)) return peak;
  // An election resets the uptime, but not the maximums.
  const hasRecentStart =
    (metricOf(server, 'uptime') ?? Infinity) < RECENT_START_MS && (metricOf(server, 'looking_count') ?? 0) <= 1;
  return hasRecentStart ? peak : undefined;
}

export const checkSlowDisk = checkEachServer((server) => {
  const { metrics, interval } = server;
  if (!metrics?.summary('fsynctime')) return unknownWithoutWord(server, 'mntr');
  const averageMs = interval?.average('fsynctime');
  if (averageMs !== undefined && averageMs >= SLOW_FSYNC_MS)
    return reportSlowFsync(server, `an fsync now takes ${formatDurationMs(averageMs)} on average`, averageMs);
  const recentMs = findRecentPeak(server, 'fsynctime') ?? 0;
  if (recentMs >= LONG_STALL_MS)
    return reportSlowFsync(server, `a recent fsync took ${formatDurationMs(recentMs)}`, recentMs);
  const longestMs = metrics.peak('fsynctime') ?? 0;
  const history =
    longestMs >= LONG_STALL_MS ? `; the longest since the server started took ${formatDurationMs(longestMs)}` : '';
  if (averageMs !== undefined) return pass(`an fsync now takes less than ${SLOW_FSYNC_MS} ms${history}`);
  // With forceSync=no, a server commits without any fsync.
  if (interval && server.ownSession) return pass(`writes were committed without a slow fsync${history}`);
  return unknown(`no fsync was observed during the check${history}`);
});

function reportSlowFsync(server: ServerFacts, message: string, durationMs: number): Finding {
  const exceedsLimit =
    server.status?.mode !== 'standalone' && durationMs >= (tickLimitMs(server, 'syncLimit') ?? Infinity);
  const finding = exceedsLimit
    ? fail(`${message}, longer than the other members wait (syncLimit)`, USE_FASTER_DISK)
    : warn(message, USE_FASTER_DISK);
  // The server's own timing also includes the time that it has waited for a CPU.
  return ranked(finding, { rank: 'log', explains: STALL_SYMPTOMS });
}

export const checkLoad = checkEachServer((server) => {
  const starvation = checkStarvation(server);
  const requests = checkRequests(server);
  return starvation ? combineFindings([starvation, requests]) : requests;
});

const warnAboutDelay = (message: string, ...fixes: readonly Suggestion[]): Finding =>
  ranked(warn(message, ...fixes), { explains: ['writes'] });

function checkRequests(server: ServerFacts): Finding {
  if (!server.status || server.samples.length === 0) return NO_RESPONSE;
  const client = describeBusiestClient(server);
  const overload = describeOverload(server);
  if (overload !== undefined)
    return warnAboutDelay(
      `${overload}${client}`,
      introduction('Give the server more CPU, or slow down its busiest clients:'),
      cmd`zkd cluster top`,
    );
  const pauseMs = findRecentPeak(server, 'jvm_pause_time_ms') ?? 0;
  if (pauseMs >= LONG_STALL_MS)
    return warnAboutDelay(
      `Java recently paused for ${formatDurationMs(pauseMs)}`,
      'Look for swapping, a CPU limit, or a heap that is too small',
    );
  const isMeasured = server.interval?.summary('readlatency') !== undefined;
  const latency = isMeasured ? `requests now take at most ${SLOW_REQUEST_MS} ms and` : 'requests';
  return pass(`${latency} do not queue up${client}`);
}

function describeOverload({ interval, samples, status }: ServerFacts): string | undefined {
  const latencyMs = interval && measureLatency(interval);
  if (latencyMs !== undefined && latencyMs > SLOW_REQUEST_MS)
    return `requests now take ${formatDurationMs(latencyMs)} on average`;
  const waiting = Math.min(...samples.map(({ outstanding }) => outstanding ?? 0));
  if (waiting > MAX_QUEUE_LENGTH) return `${waiting} or more requests are waiting in each of ${samples.length} samples`;
  const sinceStartMs = status?.latencyMs?.avg ?? 0;
  if (latencyMs === undefined && sinceStartMs > SLOW_REQUEST_MS)
    return `requests have taken ${formatDurationMs(sinceStartMs)} on average since the server started`;
  return undefined;
}

/** Returns the higher of the average read and write latencies. In a combined average, fast reads hide slow writes. */
function measureLatency(interval: MetricsInterval): number | undefined {
  const reads = interval.summary('readlatency');
  const writes = interval.summary('updatelatency');
  if (!reads || !writes) return undefined;
  const averages = [reads, writes].filter(({ count }) => count >= MIN_REQUESTS).map(({ count, sum }) => sum / count);
  return Math.max(0, ...averages);
}

function describeBusiestClient({ busiestClient: client }: ServerFacts): string {
  if (!client) return '';
  const owner = client.pod === undefined ? client.container && `container ${client.container}` : `pod ${client.pod}`;
  const origin = owner === undefined ? client.address : `${owner} at ${client.address}`;
  const rate = Math.round(client.requestsPerSecond);
  return `; the busiest client is ${origin} (session ${client.session}) with ${rate} requests per second`;
}
