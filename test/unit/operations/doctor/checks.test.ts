/** Each check at its limits. On real servers: test/e2e/doctor.test.ts and test/soak/doctor.test.ts. */
import { expect, it } from 'vitest';
import type { Facts } from '../../../../src/operations/doctor/facts.js';
import type { ServerFacts } from '../../../../src/operations/doctor/server-facts.js';
import { Unavailable } from '../../../../src/servers/access/index.js';
import { advice, cmd } from '../../../../src/runtime/text/suggestion.js';
import {
  clients,
  diagnose,
  DISK,
  DOWN,
  factsWith,
  inside,
  MB,
  metricsWith,
  NO_METRICS,
  peakOf,
  RUNTIME,
  settings,
  status,
  TREE,
} from '../../../support/doctor-facts.js';

const expiringAt = (expiresAt: string) => ({ certificates: [{ subject: 'member 1', expiresAt, fix: 'Renew it' }] });

it('passes all checks of a healthy ensemble', () => {
  expect(new Set(diagnose(factsWith({})).map((check) => check.status))).toEqual(new Set(['pass']));
});

it('shows a security warning of status with its command as the fix', () => {
  const up = cmd`zkd cluster up zk --secure`;
  const checks = diagnose(factsWith({}, { security: [advice`not secure yet: ${up}`] }));
  expect(checks).toContainEqual({ id: 'security', status: 'warn', message: 'not secure yet', cures: [String(up)] });
});

it('passes no check if no server responds', () => {
  const [first, ...others] = diagnose(
    factsWith(
      {},
      { servers: [DOWN], ephemeralBytes: undefined, orphans: undefined, tree: undefined, nonMembers: undefined },
    ),
  );
  expect(first).toMatchObject({ id: 'quorum', status: 'fail' });
  expect(others.filter((check) => check.status !== 'unknown')).toEqual([]);
});

it.each<[string, string, string, Partial<ServerFacts>, Partial<Facts>?]>([
  ['quorum', 'warn', 'a:2181: it is unavailable', DOWN],
  [
    'quorum',
    'warn',
    'runs in mode leader, but its client port',
    { ...DOWN, ...metricsWith({ server_state: 'leader' }) },
  ],
  ['quorum', 'warn', 'only on the loopback', { ...DOWN, listensOnLoopback: true }],
  ['writes', 'warn', 'rejects your credentials: bad', { loginError: 'bad' }],
  ['watches', 'unknown', 'no response to "mntr"', NO_METRICS],
  ['watches', 'unknown', 'requires the response', { ...NO_METRICS, rejectedWords: ['mntr'] }],
  ['certificates', 'unknown', 'port 2281', settings({ secureClientPort: 2281 })],
  [
    'session-timeouts',
    'warn',
    '15 sessions expired',
    { ...clients(1, 40_000), ...metricsWith({ stale_sessions_expired: 15 }) },
  ],
  ['monitoring', 'pass', 'does not allow ruok', { rejectedWords: ['ruok'] }],
  ['quorum', 'unknown', '3 of 5', {}, { voters: 5 }],
  ['quorum', 'warn', '4 of 5', metricsWith({ synced_followers: 3 }), { voters: 5 }],
  ['quorum', 'warn', 'no more failures than 3', metricsWith({ synced_followers: 3 }), { voters: 4 }],
  ['one-ensemble', 'fail', 'a:2181 is leader, c:2181 is leader', status({ mode: 'leader' })],
  ['one-ensemble', 'fail', 'a:2181 lists 1, 2;', { members: '1, 2' }],
  ['non-members', 'warn', '(id 4)', {}, { nonMembers: { count: 1, learners: [{ id: 4 }], fix: 'Stop it' } }],
  ['non-members', 'unknown', 'lists its members', {}, { nonMembers: undefined }],
  ['security', 'pass', 'no warning', {}, { security: [] }],
  ['writes', 'fail', 'read-only mode', { hasCommitted: false, ...status({ mode: null, isReadOnly: true }) }],
  ['writes', 'fail', 'did not commit a write', { hasCommitted: false }],
  ['same-data', 'fail', 'differs', { cause: 'its data differs from that of the majority', causeKind: 'data-differs' }],
  [
    'persistence',
    'fail',
    'incomplete',
    { cause: 'its files are incomplete', causeKind: 'incomplete-files' },
    { statusFixes: ['zkd cluster up zk'] },
  ],
  ['same-data', 'fail', 'such as /lock', {}, { orphans: ['/lock'] }],
  ['same-data', 'unknown', 'compared', { sameData: null }],
  ['elections', 'warn', 'no available log shows', metricsWith({ looking_count: 3, leader_uptime: 299_000 })],
  ['elections', 'pass', 'no election', metricsWith({ looking_count: 3, leader_uptime: 300_000 })],
  ['catch-up', 'warn', 'syncing the data took', metricsWith({ max_follower_sync_time: 5001 })],
  ['catch-up', 'warn', 'does not join', { ...DOWN, isLooking: true }],
  ['disk', 'warn', '/data is 82 % full', { disks: [{ ...DISK, usedBytes: 4100 * MB }] }],
  ['disk', 'fail', 'are free', { disks: [{ ...DISK, freeBytes: 127 * MB }] }],
  ['persistence', 'warn', '/data is in memory', { disks: [{ ...DISK, device: 'tmpfs' }] }],
  ['persistence', 'warn', 'in the container itself', { disks: [{ ...DISK, mountPoint: '/' }] }],
  ['memory', 'warn', 'may kill it', { runtime: { ...RUNTIME, memoryLimitBytes: 1100 * MB } }],
  [
    'memory',
    'warn',
    'are in use',
    settings({ 'os.memory.max': '100MB', 'os.memory.total': '100MB', 'os.memory.free': '19MB' }),
  ],
  [
    'memory',
    'warn',
    'are in use',
    settings({ 'jvm.memory.max': '100MB', 'jvm.memory.total': '100MB', 'jvm.memory.free': '19MB' }),
  ],
  ['disk', 'pass', 'at most 80 %', settings({ 'autopurge.purgeInterval': '30m' })],
  ['disk', 'warn', 'never purged', settings({ 'autopurge.purgeInterval': '0' })],
  ['disk', 'warn', 'never purged', settings({ 'autopurge.purgeInterval': '-1' })],
  ['file-descriptors', 'pass', 'less than', metricsWith({ open_file_descriptor_count: 799 })],
  ['file-descriptors', 'warn', '800 of 1000', metricsWith({ open_file_descriptor_count: 800 })],
  ['file-descriptors', 'fail', '950 of 1000', metricsWith({ open_file_descriptor_count: 950 })],
  ['file-descriptors', 'unknown', 'does not report', metricsWith({ max_file_descriptor_count: -1 })],
  ['writes', 'warn', 'takes 800 ms', { ...NO_METRICS, ownSession: { writeMs: 800, longestTimeoutMs: 1 } }],
  ['slow-disk', 'warn', 'now takes 800 ms', metricsWith({}, { cnt_fsynctime: 1002, sum_fsynctime: 2600 })],
  ['slow-disk', 'fail', 'syncLimit', metricsWith({}, { cnt_fsynctime: 1001, sum_fsynctime: 5000 })],
  ['slow-disk', 'warn', 'a recent fsync took 1 s', metricsWith({}, { max_fsynctime: 1000 })],
  ['slow-disk', 'warn', 'a recent fsync took 1 s', metricsWith({ max_fsynctime: 1000, uptime: 60_000 })],
  ['slow-disk', 'pass', 'since the server started took 4 s', metricsWith({ max_fsynctime: 4000 })],
  [
    'slow-disk',
    'pass',
    'since the server started',
    metricsWith({ max_fsynctime: 4000, uptime: 60_000, looking_count: 2 }),
  ],
  ['slow-disk', 'warn', 'took 3 s', metricsWith({ max_fsynctime: undefined, 'fsynctime{quantile="0.5"}': '3000.0' })],
  ['slow-disk', 'unknown', 'no fsync was observed', { ownSession: undefined }],
  ['slow-disk', 'unknown', 'does not report', metricsWith({ cnt_fsynctime: undefined })],
  [
    'load',
    'warn',
    'now take 101 ms',
    metricsWith({}, { cnt_updatelatency: 1010, sum_updatelatency: 2010, cnt_readlatency: 9000 }),
  ],
  ['load', 'pass', 'now take at most', status({ latencyMs: { min: 0, avg: 101, max: 200 } })],
  [
    'load',
    'warn',
    'since the server started',
    { ...NO_METRICS, ...status({ latencyMs: { min: 0, avg: 101, max: 200 } }) },
  ],
  ['load', 'warn', 'paused for 2 s', metricsWith({ max_jvm_pause_time_ms: 0 }, { max_jvm_pause_time_ms: 2000 })],
  ['load', 'pass', 'do not queue up', metricsWith({ max_jvm_pause_time_ms: 2000 })],
  [
    'load',
    'warn',
    'the busiest client is container shop at 10.0.0.9:1 (session 0x1) with 96 requests',
    {
      ...status({ outstanding: 11 }),
      busiestClient: { session: '0x1', address: '10.0.0.9:1', container: 'shop', requestsPerSecond: 96 },
    },
  ],
  ['load', 'warn', '11 or more', status({ outstanding: 11 })],
  ['connections', 'warn', '10.0.0.9 has 50 of 60', clients(50)],
  ['connections', 'pass', 'limit of 60', clients(49)],
  ['connections', 'warn', 'rejected 2', metricsWith({ connection_rejected: 5 }, { connection_rejected: 7 })],
  ['connections', 'pass', 'limit of 60', metricsWith({ connection_rejected: 5 })],
  ['connections', 'pass', 'limit of 60', { ...metricsWith({}, { connection_rejected: 2 }), ownSession: undefined }],
  [
    'catch-up',
    'warn',
    'took 6 s',
    metricsWith({ max_follower_sync_time: undefined, follower_sync_time_count: 1, follower_sync_time_sum: 6000 }),
  ],
  [
    'session-timeouts',
    'warn',
    '100 ms',
    { isKeeper: true, ...settings({ session_timeout_ms: 100 }), ...clients(1, 100) },
  ],
  ['watches', 'warn', '10001', metricsWith({ watch_count: 10_001 })],
  ['session-timeouts', 'warn', '10.0.0.9:1 and 1 more', clients(2, 40_000)],
  ['ephemerals', 'warn', 'session 0x7', {}, { ephemeralBytes: new Map([['0x7', 600_000]]) }],
  ['ephemerals', 'unknown', 'ACLs hide', {}, { ephemeralBytes: undefined, tree: { ...TREE, isComplete: false } }],
  ['tree-size', 'warn', '1000000 znodes', status({ nodeCount: 1_000_000 })],
  ['tree-size', 'warn', '5 znodes', metricsWith({ approximate_data_size: 1024 * MB })],
  ['large-znodes', 'fail', 'list of children of /a', {}, { tree: { ...TREE, largestList: peakOf(2 * MB) } }],
  ['large-znodes', 'warn', 'a response had', metricsWith({ max_client_response_size: 900_000 }), { tree: undefined }],
  ['counters', 'warn', '93 %', status({ zxid: 0x1_f000_0000n })],
  ['counters', 'fail', 'are left in /a, /b:', {}, { tree: { ...TREE, exhaustedParents: ['/a', '/b'] } }],
  ['counters', 'warn', 'of /a is 2000000000', {}, { tree: { ...TREE, highestCounter: peakOf(2e9) } }],
  ['open-access', 'warn', 'every machine', { isExposed: true, allowsAnonymousWrites: true }],
  ['open-access', 'unknown', 'unknown whether', { isExposed: undefined, allowsAnonymousWrites: true }],
  ['certificates', 'warn', 'expires on 2030-01-30', {}, expiringAt('2030-01-30')],
  ['certificates', 'fail', 'expired on 2029-12-31', {}, expiringAt('2029-12-31')],
  ['release', 'warn', '(ZOOKEEPER-4925)', status({ version: '3.9.3' })],
  ['monitoring', 'warn', 'mntr', { rejectedWords: ['mntr'] }],
])('%s is %s: %s', (id, expected, evidence, first, more) => {
  const found = diagnose(factsWith(first, more)).find((check) => check.id === id);
  expect(found).toMatchObject({ status: expected, message: expect.stringContaining(evidence) as string });
  if (expected === 'warn' || expected === 'fail') expect(found?.cures).not.toEqual([]);
});

it.each([
  [{ ...RUNTIME, ensemble: 'zk' }, 'zkd cluster up zk --set autopurge.purgeInterval=1'],
  [RUNTIME, 'Recreate the container with the same volumes and options, and with -e ZOO_AUTOPURGE_PURGEINTERVAL=1'],
  [{ ...RUNTIME, env: {} }, 'In zoo.cfg, set autopurge.purgeInterval=1'],
])('suggests a fix in the form that fits the server: $1', (runtime, fix) => {
  const checks = diagnose(factsWith({ runtime, ...settings({ 'autopurge.purgeInterval': 0 }) }));
  expect(checks.find(({ id }) => id === 'disk')?.cures).toEqual([fix]);
});

it.each<[string, Partial<ServerFacts>]>([
  [
    'ZOO_4LW_COMMANDS_WHITELIST=ruok,stat,mntr,conf,cons,dump',
    settings({ '4lw.commands.whitelist': 'ruok, stat, mntr' }),
  ],
  ['ZOO_4LW_COMMANDS_WHITELIST=srvr,mntr,conf,cons,dump,ruok', {}],
  ['In zoo.cfg, set 4lw.commands.whitelist=srvr,mntr', inside({ 'provided config': '/conf/zoo.cfg' })],
  ['Add mntr,conf,cons,dump,ruok to 4lw.commands.whitelist', { runtime: undefined, disks: undefined }],
  ['Add mntr,conf,cons,dump,ruok to four_letter_word_allow_list', { isKeeper: true, disks: undefined }],
])('a suggested whitelist keeps the current words: %s', (fix, server) => {
  const checks = diagnose(factsWith({ rejectedWords: ['mntr'], ...server }));
  expect(checks.find(({ id }) => id === 'monitoring')?.cures.map(String)).toEqual([expect.stringContaining(fix)]);
});

it('a suggested setting extends a variable that has others, without repeating them', () => {
  const runtime = { ...RUNTIME, env: { ...RUNTIME.env, ZOO_CFG_EXTRA: 'ssl.keyStore.password=secret' } };
  const checks = diagnose(factsWith({ runtime, ...clients(1, 40_000) }));
  expect(checks.find(({ id }) => id === 'session-timeouts')?.cures).toEqual([
    "Add maxSessionTimeout=120000 to the container's ZOO_CFG_EXTRA, and recreate the container with the same volumes",
  ]);
});

it.each([
  ['disk', 'its pod is pending', ['Wait']],
  ['persistence', 'its pod is pending', ['Wait']],
  ['memory', 'its pod is pending', ['Wait']],
  ['log', 'its log was rotated', ['Restart it, or save the log to a file and pass it with --log']],
])('reports why the part of a server that the check "%s" needs is unavailable', (id, reason, fixes) => {
  const unavailable = {
    runtime: new Unavailable('its pod is pending', { fix: 'Wait' }),
    log: new Unavailable('its log was rotated', { fix: 'Restart it' }),
  };
  const checks = diagnose(factsWith({ runtime: undefined, disks: undefined, log: undefined, unavailable }));
  expect(checks.find((check) => check.id === id)).toMatchObject({
    status: 'unknown',
    message: expect.stringContaining(reason) as string,
    cures: fixes,
  });
});

it.each([
  ['zk', 'pass'],
  [undefined, 'warn'],
])('a single server with the managed ensemble %s gets "%s" for its quorum', (ensemble, expected) => {
  const facts = factsWith({ runtime: { ...RUNTIME, ensemble } }, { voters: 1 });
  const checks = diagnose({ ...facts, servers: facts.servers.slice(0, 1) });
  expect(checks.find(({ id }) => id === 'quorum')?.status).toBe(expected);
});
