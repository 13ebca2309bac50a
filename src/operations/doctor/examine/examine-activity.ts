/**
 * Measures the current activity of a server: two samples a second apart, with a timed write in between. It uses one
 * connection at a time, so that it does not hit the server's connection limit.
 */
import { pause } from '../../../runtime/async/pause.js';
import {
  findClients,
  hostOf,
  identifyConnection,
  measureSessions,
  type ClientSearch,
} from '../../../servers/sessions/index.js';
import {
  measureInterval,
  Metrics,
  parseServerStatus,
  parseConnections,
  type ServerStatus,
  type ClientConnection,
} from '../../../zookeeper/index.js';
import type { Activity, BusyClient } from '../server-facts.js';

const SAMPLE_INTERVAL_MS = 1000;
const MIN_BUSY_REQUESTS_PER_SECOND = 10;

export interface ActivityRequest extends ClientSearch {
  /** Sends a four-letter word, and returns undefined if there is no response. */
  readonly query: (word: string) => Promise<string | undefined>;
  /** Causes a few writes between the samples, so that even an idle server shows its fsyncs. */
  readonly timeOwnSession: () => Promise<Pick<Activity, 'ownSession' | 'loginError'> | undefined>;
  readonly signal: AbortSignal;
}

interface Sample {
  readonly status: ServerStatus | undefined;
  readonly metrics: Metrics | undefined;
  readonly connections: readonly ClientConnection[] | undefined;
  readonly takenAtMs: number;
}

export async function examineActivity(request: ActivityRequest): Promise<Activity> {
  const first = await takeSample(request);
  const sessionResult = await request.timeOwnSession();
  await pause(Math.max(0, first.takenAtMs + SAMPLE_INTERVAL_MS / 2 - performance.now()), request.signal);
  const middle = await readStatus(request);
  await pause(Math.max(0, first.takenAtMs + SAMPLE_INTERVAL_MS - performance.now()), request.signal);
  const last = await takeSample(request);
  return {
    samples: [first.status, middle, last.status].filter((status) => status !== undefined),
    metrics: last.metrics ?? first.metrics,
    interval: first.metrics && last.metrics && measureInterval(first.metrics, last.metrics),
    connections: last.connections ?? first.connections,
    busiestClient: await findBusiestClient(first, last, request),
    ownSession: sessionResult?.ownSession,
    loginError: sessionResult?.loginError,
  };
}

async function takeSample(request: ActivityRequest): Promise<Sample> {
  const status = await readStatus(request);
  const metrics = await Metrics.read(async () => (await request.query('mntr')) ?? '');
  const connections = await request.query('cons');
  return {
    status,
    metrics: metrics.names.length > 0 ? metrics : undefined,
    connections: connections === undefined ? undefined : parseConnections(connections),
    takenAtMs: performance.now(),
  };
}

async function readStatus({ query }: ActivityRequest): Promise<ServerStatus | undefined> {
  const response = await query('srvr');
  return response === undefined ? undefined : parseServerStatus(response);
}

async function findBusiestClient(first: Sample, last: Sample, search: ClientSearch): Promise<BusyClient | undefined> {
  if (!first.connections || !last.connections) return undefined;
  const [busiest] = measureSessions(first.connections, last.connections);
  if (!busiest) return undefined;
  const requestsPerSecond = (1000 * busiest.requests) / (last.takenAtMs - first.takenAtMs);
  if (requestsPerSecond < MIN_BUSY_REQUESTS_PER_SECOND) return undefined;
  const { session, address } = busiest;
  const { container, pod } = identifyConnection(busiest, await findClients(search, new Set([hostOf(address)])));
  const podName = pod ? `${pod.namespace}/${pod.name}` : undefined;
  return { session, address, requestsPerSecond, container: container?.name, pod: podName };
}
