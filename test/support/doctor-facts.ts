/** The doctor's facts about a healthy ensemble of three, and helpers that vary them. */
import type { Facts, TreeFacts } from '../../src/operations/doctor/facts.js';
import { createReport } from '../../src/operations/doctor/index.js';
import type { ServerFacts } from '../../src/operations/doctor/server-facts.js';
import type { ServerRuntime } from '../../src/servers/access/index.js';
import { parseProcessFacts } from '../../src/servers/access/process-facts.js';
import { measureInterval, Metrics, type ServerStatus } from '../../src/zookeeper/index.js';

export const MB = 1024 ** 2;
const STATUS: ServerStatus = {
  version: '3.9.4',
  mode: 'follower',
  zxid: 0x1_0000_0005n,
  nodeCount: 5,
  connections: 1,
  outstanding: 0,
  latencyMs: { min: 0, avg: 1, max: 9 },
};
export const DISK = {
  folder: '/data',
  device: '/dev/vda',
  mountPoint: '/data',
  usedBytes: 100 * MB,
  freeBytes: 900 * MB,
};
export const RUNTIME: ServerRuntime = {
  name: 'zoo',
  state: 'running',
  restarts: 0,
  exitCode: undefined,
  isOutOfMemory: false,
  health: undefined,
  memoryLimitBytes: undefined,
  env: { ZOO_CONF_DIR: '/conf' },
  publishedPorts: [],
  anonymousVolumes: [],
  ensemble: undefined,
  logCommand: 'docker logs --tail 50 zoo',
};
export const peakOf = (value: number) => ({ path: '/a', value });
export const TREE: TreeFacts = {
  bytes: 1,
  largestData: peakOf(1),
  largestList: peakOf(1),
  highestCounter: peakOf(1),
  exhaustedParents: [],
  largestSubtree: peakOf(1),
  ephemeralBytes: new Map(),
  isComplete: true,
};

const mapOf = (values: object) => new Map(Object.entries(values).map(([key, value]) => [key, String(value)]));
const HOUR_MS = 3600_000;
const METRICS = {
  uptime: HOUR_MS,
  looking_count: 1,
  max_follower_sync_time: 9,
  max_fsynctime: 9,
  cnt_fsynctime: 1000,
  sum_fsynctime: 1000,
  cnt_readlatency: 1000,
  sum_readlatency: 1000,
  cnt_updatelatency: 1000,
  sum_updatelatency: 1000,
  connection_rejected: 0,
  watch_count: 0,
  stale_sessions_expired: 0,
  open_file_descriptor_count: 70,
  max_file_descriptor_count: 1000,
};

function metricsAt(atMs: number, values: object): Metrics {
  const lines = Object.entries(values)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `zk_${name}\t${value}`);
  return new Metrics(lines.join('\n'), { requestedAtMs: atMs, receivedAtMs: atMs });
}

/** Returns two responses to `mntr` a second apart. Both have `always`, and only the later one has `later`. */
export function metricsWith(always: object = {}, later: object = {}) {
  const before = { ...METRICS, ...always };
  const after = { ...before, uptime: before.uptime + 1000, ...later };
  const metrics = metricsAt(1000, after);
  return { metrics, interval: measureInterval(metricsAt(0, before), metrics) };
}
export const NO_METRICS = { metrics: undefined, interval: undefined };
export const settings = (more: object = {}) => ({
  settings: mapOf({
    tickTime: 2000,
    initLimit: 5,
    syncLimit: 2,
    maxClientCnxns: 60,
    minSessionTimeout: 4000,
    maxSessionTimeout: 40_000,
    'jute.maxbuffer': 0xfffff,
    'server.1': 'a:2888:3888:participant',
    heap: '1000m',
    'autopurge.purgeInterval': 1,
    ...more,
  }),
});
/** Returns the facts for this output of the scripts that run next to a server. */
export const inside = (pairs: object) => ({ processFacts: parseProcessFacts(mapOf({ dataDir: '/data', ...pairs })) });
export const status = (more: Partial<ServerStatus> = {}) => ({
  status: { ...STATUS, ...more },
  samples: [1, 2, 3].map(() => ({ ...STATUS, ...more })),
});
export const clients = (length: number, timeoutMs = 10_000) => ({
  connections: Array.from({ length }, () => ({
    session: '0x1',
    address: '10.0.0.9:1',
    timeoutMs,
    establishedAtMs: 0,
    lastOperation: null,
  })),
});
export const HEALTHY: ServerFacts = {
  name: 'a:2181',
  cause: undefined,
  isVoter: true,
  isLooking: false,
  hasCommitted: true,
  hasTimedOut: false,
  isAtLimit: false,
  sameData: true,
  members: '1, 2, 3',
  rejectedWords: [],
  isKeeper: false,
  ownSession: { writeMs: 2, longestTimeoutMs: undefined },
  busiestClient: undefined,
  runtime: RUNTIME,
  unavailable: {},
  disks: [DISK],
  log: { state: 'serving', findings: [], entries: [], nowMs: NaN },
  isExposed: false,
  allowsAnonymousWrites: undefined,
  ...status(),
  ...metricsWith(),
  ...settings(),
  ...clients(1),
};
export const DOWN: ServerFacts = {
  ...HEALTHY,
  cause: 'it is unavailable',
  hasCommitted: false,
  sameData: null,
  members: undefined,
  status: undefined,
  samples: [],
  ...NO_METRICS,
  ownSession: undefined,
  settings: new Map(),
  connections: undefined,
  runtime: undefined,
  disks: undefined,
  log: undefined,
  isExposed: undefined,
};
export const factsWith = (first: Partial<ServerFacts>, more: Partial<Facts> = {}): Facts => ({
  nowMs: Date.parse('2030-01-01'),
  servers: [
    { ...HEALTHY, ...first },
    { ...HEALTHY, name: 'b:2181' },
    { ...HEALTHY, name: 'c:2181', ...status({ mode: 'leader' }) },
  ],
  voters: 3,
  statusFixes: [],
  ephemeralBytes: new Map(),
  orphans: [],
  tree: TREE,
  nonMembers: { count: 0, fix: 'Stop it' },
  security: undefined,
  certificates: undefined,
  ...more,
});

export const diagnose = (facts: Facts) => createReport(facts).checks;
