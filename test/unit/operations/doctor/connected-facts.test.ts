/** The checks that connect the facts of several servers, on the logs of real ensembles. */
import { describe, expect, it } from 'vitest';
import type { Facts } from '../../../../src/operations/doctor/facts.js';
import { createReport, type CheckResult, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import type { ContainerRun, ServerRuntime } from '../../../../src/servers/access/index.js';
import { groupServerMessages } from '../../../../src/servers/server-log/catalog/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import {
  diagnose,
  DOWN,
  factsWith,
  HEALTHY,
  inside,
  metricsWith,
  RUNTIME,
  settings,
  status,
} from '../../../support/doctor-facts.js';
import { analyzeMemberLog } from '../../../support/logs/ensembles.js';
import { readSample } from '../../../support/logs/samples.js';

const NOW_MS = factsWith({}).nowMs;

function summarize(checks: readonly CheckResult[], id: string): string | undefined {
  const check = checks.find((candidate) => candidate.id === id);
  return check && `${check.status}: ${[check.message, ...check.cures].join(' | ')}`;
}

function checkSaved(incident: string, ids = [1, 2, 3]): readonly CheckResult[] {
  const servers = ids.map((id) => ({
    name: `zk${id}`,
    memberIds: [id],
    author: 'server' as const,
    hasTimeZone: false,
    analysis: analyzeMemberLog(incident, id),
  }));
  return createReport(undefined, { servers, clients: [] }).checks;
}

const factsWithLogs = (incident: string, more: Partial<Facts> = {}): Facts => {
  const servers = factsWith({}).servers.map((server, at) => ({
    ...server,
    name: `zk${at + 1}`,
    log: analyzeMemberLog(incident, at + 1),
  }));
  return factsWith({}, { servers, ...more });
};

function inContainer(runtime: Partial<ServerRuntime>, run: Partial<ContainerRun> = {}): Partial<ServerFacts> {
  const container = {
    startedAtMs: 0,
    finishedAtMs: undefined,
    image: 'zookeeper',
    isRestarting: false,
    healthCheckOutput: '',
    ...run,
  };
  return { runtime: { ...RUNTIME, ...runtime, container }, log: undefined };
}

describe('an election', () => {
  it.each([
    ['fsync', /^warn: an election .* because zk\d logged that an fsync .* took 800\d ms/],
    ['pause', /^warn: an election .* because zk3 logged that the JVM or its host paused/],
    ['silent', /^warn: an election .* because zk3 did not respond .* probably paused/],
    ['network', /^warn: an election .* the network between them was lost/],
    ['rollover', /^warn: an election .* all zxids of its epoch/],
    ['restart', /^pass: an election .* because zk3 was stopped or started$/],
    ['reconfig', /^pass: an election .* reconfigured$/],
    ['gone', /^unknown: an election .* member 3 was stopped or has crashed/],
  ])('gets its reason from live and saved logs, and no advice for the symptom: %s', (incident, expected) => {
    for (const checks of [checkSaved(incident), diagnose(factsWithLogs(incident))]) {
      expect(summarize(checks, 'elections')).toMatch(expected);
      expect(checks.flatMap(({ cures }) => cures).join()).not.toMatch(/sync_?limit/i);
    }
  });

  it('gets the advice to raise syncLimit only if no log shows a cause', () => {
    expect(summarize(checkSaved('pause', [1]), 'elections')).toMatch(/^warn: .*no log shows.*raise syncLimit/);
  });

  it('is not blamed on a member that was killed after it had joined the new leader', () => {
    const [first, ...others] = factsWithLogs('restart').servers as [ServerFacts, ...ServerFacts[]];
    const { runtime } = inContainer(
      { state: 'stopped', exitCode: 137 },
      { finishedAtMs: (first.log?.nowMs ?? 0) + 1000 },
    );
    const checks = diagnose(factsWith({}, { servers: [{ ...first, runtime }, ...others] }));
    expect(summarize(checks, 'elections')).toMatch(/^pass: .* zk3 was stopped or started$/);
  });

  it('is explained by a container that is still paused', () => {
    const [first, second, third] = factsWithLogs('pause').servers as [ServerFacts, ServerFacts, ServerFacts];
    const servers = [first, second, { ...third, ...inContainer({ state: 'paused' }) }];
    const checks = diagnose(factsWith({}, { servers }));
    expect(summarize(checks, 'elections')).toMatch(/^warn: .* because zk3 was paused/);
    expect(checks.flatMap(({ cures }) => cures).join()).not.toMatch(/raise syncLimit/i);
  });

  it.each<[RegExp, Partial<ServerFacts>]>([
    [/^pass: .*a:2181 was stopped or started/, inContainer({}, { startedAtMs: NOW_MS - 58_000 })],
    [/^pass: .*a:2181 was stopped or started/, inside({ pid: 1, 'process age': 58_000 })],
    [/^pass: .*a:2181 was stopped or started/, metricsWith({ uptime: 55_000 })],
    [/^warn: .*exited unexpectedly/, inContainer({ restarts: 1 }, { finishedAtMs: NOW_MS - 61_000 })],
    [/^warn: .*too much memory/, inContainer({ isOutOfMemory: true }, { finishedAtMs: NOW_MS - 61_000 })],
    [/^warn: .*no available log/, inContainer({}, { startedAtMs: NOW_MS - 200_000 })],
  ])('that only the metrics show is explained by the start of a member: %s', (expected, first) => {
    const leader = { ...status({ mode: 'leader' }), ...metricsWith({ looking_count: 2, leader_uptime: 60_000 }) };
    const servers = [first, { ...leader, name: 'b:2181' }].map((server) => ({ ...HEALTHY, ...server, log: undefined }));
    expect(summarize(diagnose(factsWith({}, { servers })), 'elections')).toMatch(expected);
  });
});

it('the routine messages of a server that was stopped from outside stay harmless', () => {
  const peerRestarts = readSample('healthy.rolling-restart-1').filter(({ line }) => /Connection broken/.test(line));
  expect(peerRestarts).not.toEqual([]);
  const lines = [...readSample('healthy.rolling-restart-1'), ...peerRestarts];
  const groups = groupServerMessages(analyzeLog(lines, { state: 'stopped' }));
  expect(groups.filter(({ nature }) => nature !== 'harmless')).toEqual([]);
});

it('a heap that JVMFLAGS sets is raised there', () => {
  const runtime = { ...RUNTIME, ensemble: undefined, env: { ZOO_CONF_DIR: '/conf', JVMFLAGS: '-Xmx4m' } };
  const server = {
    ...DOWN,
    settings: new Map(),
    runtime,
    log: analyzeLog(readSample('heap-full'), { state: 'stopped' }),
  };
  expect(summarize(diagnose(factsWith(server)), 'memory')).toContain('Start Java with -Xmx1000m in JVMFLAGS');
});

describe('expired sessions', () => {
  it('are counted by client', () => {
    expect(summarize(checkSaved('expiry'), 'expired-sessions')).toMatch(/^warn: 7 sessions .*: 7 of 127.0.0.1 /);
    const clientNames = new Map([['0x100031d3b8d0002', 'container shop']]);
    expect(summarize(diagnose(factsWithLogs('expiry', { clientNames })), 'expired-sessions')).toContain(
      '6 of 127.0.0.1, 1 of container shop at 127.0.0.1',
    );
  });

  it('raise no alarm if there are only a few', () => {
    const leaderLog = analyzeMemberLog('expiry', 3);
    const entries = leaderLog.entries.filter(({ message }) => !message.startsWith('Expiring session 0x1'));
    const checks = diagnose(factsWith({ log: { ...leaderLog, entries } }));
    expect(summarize(checks, 'expired-sessions')).toMatch(/^pass: 4 sessions expired/);
  });

  it('are unknown if only a counter since the startup shows them', () => {
    const leader = { ...HEALTHY, ...status({ mode: 'leader' }), ...metricsWith({ stale_sessions_expired: 50 }) };
    expect(summarize(diagnose(factsWith({}, { servers: [leader] })), 'expired-sessions')).toMatch(/^unknown: 50 /);
  });
});

describe('the settings', () => {
  it.each<[RegExp, Partial<ServerFacts>]>([
    [/^warn: syncLimit is 5 on a:2181, but 2 on b:2181, c:2181/, settings({ syncLimit: 5 })],
    [/^warn: jute.maxbuffer is 4194304 on a/, settings({ 'jute.maxbuffer': '0x400000' })],
    [/^warn: version is 3.8.4 on a/, status({ version: '3.8.4' })],
    [/^warn: the address of member 1 is x:2888:3888 on a/, settings({ 'server.1': 'x:2888:3888' })],
    [/^warn: the address of member 1 is 0.0.0.0/, settings({ serverId: 2, 'server.1': '0.0.0.0:2888:3888' })],
    [/^pass/, settings({ serverId: 1, 'server.1': '0.0.0.0:2888:3888' })],
    [/^pass/, settings({ 'server.1': '0.0.0.0:2888:3888' })],
    [/^unknown: .*tickTime.*jute.maxbuffer/, DOWN],
  ])('of running servers are compared: %s', (expected, first) => {
    expect(summarize(diagnose(factsWith(first)), 'settings')).toMatch(expected);
  });

  it('in saved logs are compared', () => {
    expect(summarize(checkSaved('settings'), 'settings')).toMatch(/^warn: tickTime is 500 on zk1, zk3, but 700 on zk2/);
    expect(summarize(checkSaved('settings', [1, 3]), 'settings')).toMatch(/^pass/);
    expect(summarize(checkSaved('settings', [1]), 'settings')).toBeUndefined();
  });
});

it.each<[RegExp, Partial<ServerFacts>]>([
  [/^pass/, inContainer({ restarts: 3, health: 'starting' })],
  [/^warn: .*was restarted 9 s ago/, inContainer({ restarts: 1 }, { startedAtMs: NOW_MS - 9000 })],
  [/^warn: its container exited with code 137/, inContainer({ state: 'stopped', exitCode: 137 })],
  [/^fail: .*4 restarts.*code 2/, inContainer({ state: 'stopped', exitCode: 2, restarts: 4 }, { isRestarting: true })],
  [
    /^warn: .*fails with "nc: not found password=<redacted>"/,
    inContainer({ health: 'unhealthy' }, { healthCheckOutput: 'nc: not found\npassword=hunter22\n' }),
  ],
])('the state of a container is reported: %s', (expected, server) => {
  expect(summarize(diagnose(factsWith({}, { servers: [{ ...HEALTHY, ...server }] })), 'containers')).toMatch(expected);
});
