import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { renderConclusion, renderOutage } from '../../../../src/cli/render/doctor/doctor.js';
import type { Style } from '../../../../src/cli/terminal/style.js';
import { createReport, mapAdvice, type Facts, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import { Unavailable, type ServerRuntime } from '../../../../src/servers/access/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { readInventory } from '../../../../src/zookeeper/files/index.js';
import {
  clients,
  DISK,
  DOWN,
  factsWith,
  HEALTHY,
  inside,
  MB,
  metricsWith,
  peakOf,
  RUNTIME,
  settings,
  status,
  TREE,
} from '../../../support/doctor-facts.js';
import { readSample } from '../../../support/logs/samples.js';

type Server = Partial<ServerFacts>;

const plain = { bad: String, warning: String, faint: String, good: String } as unknown as Style;
const container = {
  startedAtMs: 0,
  finishedAtMs: factsWith({}).nowMs - 40_000,
  image: 'zookeeper',
  isRestarting: false,
  healthCheckOutput: '',
};
const LINES = { 'server.1': 'zoo1:2888:3888', 'server.2': 'zoo2:2888:3888', 'server.3': 'zoo3:2888:3888' };

const down = (runtime: Partial<ServerRuntime>): Server => ({
  ...DOWN,
  runtime: { ...RUNTIME, state: 'stopped', ...runtime },
});
const STOPPED = down({ exitCode: 143 });
const crashed = (sample: string): Server => ({
  ...down({ exitCode: 1 }),
  log: analyzeLog(readSample(sample), { state: 'stopped' }),
});

/** Returns a server without a quorum that has failed to connect to its peers. */
function looking(
  peers: readonly number[],
  exception = 'ConnectException: Connection refused',
  more: object = {},
): Server {
  const lines = peers.flatMap((id) => [
    { line: `WARN - Cannot open channel to ${id} at election address zoo${id}/10.0.0.${id}:3888` },
    { line: `java.net.${exception}` },
  ]);
  return {
    ...DOWN,
    ...settings({ ...LINES, ...more }),
    isLooking: true,
    log: analyzeLog(lines, { state: 'not-serving' }),
  };
}

function reportOn(variants: readonly Server[], more: Partial<Facts> = {}) {
  const servers = variants.map((variant, index) => ({
    ...HEALTHY,
    ...settings({ ...LINES, serverId: index + 1 }),
    ...variant,
    name: `127.0.0.1:218${index + 1}`,
    runtime: { ...RUNTIME, container, ...variant.runtime, name: `zoo${index + 1}` },
  }));
  return mapAdvice(createReport(factsWith({}, { servers, ...more })), (fixes) => fixes.map(String));
}

const concludeFrom = (servers: readonly Server[], more?: Partial<Facts>): string =>
  renderConclusion(reportOn(servers, more).conclusion, plain).join('\n');

describe('a member list with the 0.0.0.0 of another member', () => {
  const COPIED = { ...LINES, 'server.1': '0.0.0.0:2888:3888' };
  const log = analyzeLog([{ line: 'WARN - We got a connection request from a server with our own ID.' }], {
    state: 'serving',
  });
  const serving = (serverId: number): Server => ({ ...settings({ ...COPIED, serverId }), log });
  const excluded = (serverId?: number): Server => looking([], undefined, { ...COPIED, ...(serverId && { serverId }) });

  it('is the only cause if all ids differ, and is corrected only where it is wrong', () => {
    const { conclusion, checks } = reportOn([excluded(1), serving(2), serving(3)]);
    expect(conclusion).toMatchObject({
      causes: [expect.stringContaining('server.1 is 0.0.0.0 in the member list of zoo2 and zoo3')],
      evidence: [],
      nextSteps: [expect.stringMatching(/^In ZOO_SERVERS, replace 0.0.0.0 in server.1 .* for zoo2 and zoo3, one at a/)],
    });
    expect(JSON.stringify(checks)).not.toContain('same id');
  });

  it.each([undefined, 2])('does not rule out a duplicate id if the id of the first member is %s', (id) => {
    const report = JSON.stringify(reportOn([excluded(id), serving(2), serving(3)]));
    expect(report).toContain('same id');
    expect(report).not.toContain('in the member list');
  });

  it("is not blamed if two members have each other's id", () => {
    const swapped = (serverId: number, own: number): Server =>
      looking([], undefined, { serverId, [`server.${own}`]: '0.0.0.0:2888:3888' });
    const conclusion = concludeFrom([swapped(2, 1), swapped(1, 2), looking([], undefined, { serverId: 3 })]);
    expect(conclusion).toContain('its myid is 2');
    expect(conclusion).not.toContain('member list');
  });
});

describe('a container whose start script has failed', () => {
  const { nowMs } = factsWith({});
  const startedAtMs = nowMs - 5000;
  /** Returns a log whose lines have these distances from the last start. */
  function logOf(lines: Record<string, number>, state?: 'stopped'): Server {
    const timed = Object.entries(lines).map(([line, ms]) => ({ line, time: new Date(startedAtMs + ms).toISOString() }));
    return { log: analyzeLog(timed, { state, nowMs }) };
  }
  const exited = (lines: Record<string, number>): Server => ({
    ...down({ exitCode: 1, container: { ...container, startedAtMs } }),
    ...logOf(lines, 'stopped'),
  });
  const restarted = (restarts: number): Server => ({
    ...down({ state: 'running', restarts, container: { ...container, startedAtMs } }),
    ...logOf({ 'The vault is sealed': -1, 'Fetching the keys': 1 }),
  });

  it('is explained by a known error in colour', () => {
    const line = '\x1b[31mError: JAVA_HOME is not set\x1b[0m and java could not be found in PATH.';
    expect(concludeFrom([exited({ [line]: 1 })], { voters: 1 })).toContain(
      'Cause: zoo1: the start script does not find',
    );
  });

  it('is described by the last lines of its last run, without secrets', () => {
    const lines = { 'An earlier run': -1000, 'Using config: /conf/zoo.cfg': 1, 'No vault for password=hunter2': 2 };
    expect(concludeFrom([exited(lines)], { voters: 1 })).toContain(
      'it exited with code 1, and its log ends with "No vault for password=<redacted>".',
    );
  });

  it('is described by lines that precede the recorded time of its start', () => {
    expect(concludeFrom([exited({ 'No vault': -40 })], { voters: 1 })).toContain('its log ends with "No vault"');
  });

  it('does not count as running between two crashes', () => {
    expect(concludeFrom([restarted(2)], { voters: 1 })).toMatch(
      /^Down: the server keeps crashing.\n.*its log ends with "The vault is sealed"\.\n/,
    );
    expect(concludeFrom([looking([]), restarted(2), restarted(2)])).toContain('Down: 1 of 3 servers is running');
    expect(concludeFrom([restarted(1)], { voters: 1 })).toContain('Down: the server is running');
  });
});

describe('an exception for which zkd has no rule', () => {
  const { nowMs } = factsWith({});
  const CHAIN = [
    'java.lang.IllegalStateException: The plugin did not load',
    'Caused by: com.example.PluginException: No answer',
    'Caused by: com.example.VaultException: The token s3cr3t-value has expired',
  ];
  const QUOTE =
    '"java.lang.IllegalStateException: The plugin did not load", caused by "com.example.VaultException: The token <redacted> has expired"';
  const START = 'Using config: /conf/zoo.cfg';
  const EXIT = 'ERROR - Exiting JVM with code 1';
  const FAILED_START = [START, 'ERROR - Unexpected exception, exiting abnormally', ...CHAIN, EXIT, EXIT];
  const NEXT = 'Next: zkd has no rule for this exception. Correct what it describes before you start the server again';

  function logOf(lines: readonly string[], state: 'serving' | 'stopped', ageMs = 5000): Server {
    const time = new Date(nowMs - ageMs).toISOString();
    const timed = lines.map((line) => ({ line, time }));
    return { log: analyzeLog(timed, { state, nowMs, secrets: ['s3cr3t-value'] }) };
  }

  it('is quoted with its innermost cause, instead of the command that prints the log', () => {
    const exited = { ...down({ exitCode: 1 }), ...logOf(FAILED_START, 'stopped') };
    expect(concludeFrom([exited], { voters: 1 }).split('\n').slice(1)).toEqual([
      `Cause: unknown. Best evidence: zoo1: it exited with code 1, and the last exception in its log is ${QUOTE}.`,
      NEXT,
    ]);
  });

  it('is quoted after a failed second start, while the older process still serves', () => {
    expect(concludeFrom([logOf(FAILED_START, 'serving'), {}, {}]).split('\n')[1]).toBe(
      `Cause: unknown. Best evidence: zoo1: a process has exited after an error (${QUOTE}).`,
    );
  });

  it('is quoted if Java has printed it without a message', () => {
    const lines = [START, 'Exception in thread "main" com.example.VaultException: The vault is sealed'];
    expect(concludeFrom([logOf(lines, 'serving'), {}, {}])).toContain(
      '("com.example.VaultException: The vault is sealed")',
    );
  });

  describe('in the run before an automatic restart', () => {
    const runtime = { ...RUNTIME, restarts: 1, container: { ...container, startedAtMs: nowMs - 4000 } };
    const restarted = (ageMs: number): Server => ({ runtime, ...logOf([...FAILED_START, START], 'serving', ageMs) });

    it('is quoted', () => {
      expect(concludeFrom([restarted(5000), {}, {}])).toContain(`, and its log has the exception ${QUOTE}.\n${NEXT}`);
    });

    it('is left out if it is old', () => {
      expect(concludeFrom([restarted(3600_000), {}, {}])).toMatch(/\(1 restart\)\.\nNext: docker logs/);
    });
  });
});

it('servers on a lost node do not count as running', () => {
  const log = new Unavailable('lost', { machine: { kind: 'node', name: 'worker' } });
  const lost = { ...down({ state: 'running' }), unavailable: { log, process: log } };
  expect(concludeFrom([looking([]), lost, lost])).toContain('Down: 1 of 3 servers is responding');
});

describe('a full disk in the log of a server that serves again', () => {
  const log = analyzeLog(readSample('disk-full'), { state: 'serving' });

  it('is no cause once the disk has space, and needs no step', () => {
    const { conclusion, checks } = reportOn([{ log }, {}, {}]);
    expect(conclusion).toMatchObject({ state: 'serving', causes: [], evidence: [], nextSteps: [] });
    expect(checks.find(({ id }) => id === 'log')).toMatchObject({ status: 'warn', cures: [] });
  });

  it.each([
    ['unknown', undefined],
    ['still nearly full', [{ ...DISK, freeBytes: MB }]],
  ])('remains a cause if the disk is %s', (_title, disks) => {
    expect(concludeFrom([{ log, disks }, {}, {}])).toContain('Free up space');
  });
});

describe('with two of three containers stopped, the report', () => {
  const servers = [looking([2, 3], undefined, { 'autopurge.purgeInterval': 0 }), STOPPED, STOPPED];

  it('starts with the state, the cause and the command', () => {
    expect(concludeFrom(servers).split('\n')).toEqual([
      'Down: 1 of 3 servers is running, and a quorum needs 2.',
      'Cause: the containers zoo2 and zoo3 were stopped 40 s ago.',
      'Next: docker start zoo2 zoo3',
    ]);
  });

  it('keeps the status of a symptom, but not its advice', () => {
    const { checks } = reportOn(servers);
    expect(checks.find(({ id }) => id === 'log')).toMatchObject({ status: 'fail', cures: [] });
    expect(checks.flatMap(({ cures }) => cures).join()).not.toContain('firewall');
  });

  it('shows no check on a terminal, because the conclusion explains them all', () => {
    expect(renderOutage(reportOn(servers), plain)).toEqual([expect.stringMatching(/^Checks: .*--all/)]);
  });

  it('gives the fixes of the status for a managed ensemble', () => {
    expect(reportOn(servers, { statusFixes: ['zkd cluster start zk'] }).conclusion.nextSteps).toEqual([
      'zkd cluster start zk',
    ]);
  });
});

describe('the conclusion', () => {
  it.each<[string, Server[], RegExp]>([
    [
      'a paused container',
      [{}, {}, down({ state: 'paused' })],
      /^Degraded: 2 of 3.*\n.*paused.\nNext: docker unpause zoo3$/,
    ],
    [
      'a kill at the memory limit',
      [{}, {}, down({ exitCode: 137, isOutOfMemory: true, memoryLimitBytes: 64 * MB })],
      /zoo3: .*limit of 64 MB.\nNext: .*Compose file.*: docker update --memory .*\nNext: docker start zoo3$/,
    ],
    [
      'two faults, and repairs before it starts',
      [looking([2, 3]), STOPPED, crashed('disk-full')],
      /zoo2 was stopped.*\nCause: zoo3: .*no space.*\nNext: Free up.*\nNext: docker start zoo2 zoo3$/,
    ],
    [
      'the server that has the id of another',
      [{}, {}, looking([], undefined, { serverId: 2 })],
      /zoo3: its myid is 2, like that of zoo2.*\nNext: Write 3 .*\nNext: docker restart zoo3$/,
    ],
    [
      'a fault of a server whose data a restart would erase',
      [{}, {}, { ...looking([], undefined, { serverId: 2 }), disks: [{ ...DISK, device: 'tmpfs' }] }],
      /\nNext: Before you stop, restart or recreate zoo3, .*only in memory\n.*\nNext: Recreate zoo3 with that volume$/,
    ],
    [
      'an own address on loopback',
      [
        {
          ...looking([], undefined, { serverId: 1, 'server.1': '127.0.0.1:2888:3888' }),
          ...inside({ 'loopback 3888': 'yes' }),
        },
        looking([1]),
        looking([1]),
      ],
      /zoo1: its own server.N line has 127.0.0.1.*\nNext: Use 0.0.0.0.*$/,
    ],
    [
      'a change that needs a restart, which would erase the data',
      [
        {
          ...looking([2], 'UnknownHostException: zo2', { 'server.2': 'zo2:2888:3888' }),
          disks: [{ ...DISK, device: 'tmpfs' }],
        },
        {},
        {},
      ],
      /\nNext: Before you stop, restart or recreate zoo1, .*only in memory\nNext: .*replace zo2 with zoo2.*$/,
    ],
    [
      'a fault next to servers whose data a restart would erase',
      [{ disks: [{ ...DISK, device: 'tmpfs' }] }, { disks: [{ ...DISK, device: 'tmpfs' }] }, STOPPED],
      /\nNext: Before you stop, restart or recreate zoo1 or zoo2, .*\nNext: docker start zoo3$/,
    ],
    [
      'a misspelt peer',
      [looking([2], 'UnknownHostException: zo2', { 'server.2': 'zo2:2888:3888' }), {}, {}],
      /replace zo2 with zoo2.*$/,
    ],
    [
      'a partition next to a stopped member',
      [looking([2, 3], 'SocketTimeoutException: Connect timed out'), looking([3]), STOPPED],
      /zoo3 was stopped.*\nCause: zoo1: .*although zoo2 is running.\nNext: .*firewall/,
    ],
    [
      'the connection limit',
      [clients(60), {}, {}],
      /^Degraded.*\nCause: zoo1: .*maxClientCnxns.*\nNext: .*or: .*CNXNS=120$/,
    ],
    [
      'differing data before a stopped member',
      [{ causeKind: 'data-differs', cause: 'its data differs' }, {}, STOPPED],
      /^.*\nCause: .*its data differs.\nCause: .*stopped/,
    ],
    [
      'the evidence for an unknown cause, and no unrelated warning',
      [{ log: analyzeLog(readSample('quota')) }, {}, down({ exitCode: 7 })],
      /^.*\nCause: unknown. Best evidence: zoo3: it exited with code 7.\nNext: docker logs.*$/,
    ],
    [
      'no cause if there is only hygiene',
      [settings({ ...LINES, 'autopurge.purgeInterval': 0 }), {}, {}],
      /^Healthy: 3 of 3.*$/,
    ],
    ['the members that it has not checked', [{}], /^Serving: .*2 not checked/],
  ])('names %s', (_, servers, expected) => {
    expect(concludeFrom(servers)).toMatch(expected);
  });

  it('names a partition only if no vote of another member arrives', () => {
    const withVotesFrom = (id: number): Server => {
      const round = [
        { line: 'INFO - Notification time out: 400 ms' },
        { line: `INFO - Notification: my state:LOOKING; n.sid:${id}, n.state:LOOKING` },
      ];
      return { ...looking([], undefined, { serverId: 1 }), log: analyzeLog([round, round, round, round].flat()) };
    };
    expect(concludeFrom([withVotesFrom(1), {}, {}])).toMatch(/zoo1: it receives no votes.*\nNext: .*firewall/);
    expect(concludeFrom([withVotesFrom(2), {}, {}])).toContain('Cause: unknown');
  });

  it('names the network from which a container was disconnected', () => {
    const on = (...networks: string[]): Server => ({ runtime: { ...RUNTIME, container: { ...container, networks } } });
    expect(concludeFrom([on('zk'), on('zk'), { ...DOWN, ...on() }])).toContain('docker network connect zk zoo3');
  });

  it('names the error of a start script', () => {
    const log = analyzeLog([{ line: 'ZOOKEEPER_CLIENT_PORT is required.' }], { state: 'stopped' });
    expect(concludeFrom([{ ...down({ exitCode: 1 }), log }, {}, {}])).toMatch(/Cause: zoo1: a variable/);
  });

  it('does not start a server that has crashed on its data', () => {
    expect(concludeFrom([crashed('log-damaged'), {}, {}])).not.toMatch(/^Next: docker start/m);
  });

  it("does not blame the id of a member that has adopted its leader's 0.0.0.0", () => {
    const log = analyzeLog([{ line: 'WARN - We got a connection request from a server with our own ID.' }], {
      state: 'serving',
    });
    const lines = { ...LINES, serverId: 1, 'server.3': '0.0.0.0:2888:3888' };
    expect(concludeFrom([{ ...settings(lines), log }, {}, {}])).toMatch(/^Healthy/);
    expect(concludeFrom([{ log }, {}, {}])).toContain('same id');
  });

  it('ends with the commands for a deleted tree and a held lock only if the servers are healthy', () => {
    expect(reportOn([{}, {}, {}]).notes).toEqual([expect.stringMatching(/"zkd znode history .*"zkd lock ls"/)]);
    expect(reportOn([{}, {}, {}]).notes.join()).not.toContain('--exec-via');
    const servers = factsWith({}).servers.map((server) => ({ ...server, runtime: undefined }));
    expect(reportOn([], { servers }).notes.join()).toContain('--since 1h" with --exec-via');
    expect(reportOn([STOPPED, {}, {}]).notes).toEqual([]);
    expect(reportOn([{ isKeeper: true }, {}, {}]).notes.join()).not.toContain('znode history');
  });

  it('says that a new ensemble needs no restore', async () => {
    const inventory = await readInventory(Readable.from([]));
    const location = { folders: new Map(), read: () => Readable.from([]) };
    const copy = { name: 'zoo', inventory, settings: new Map(), members: new Map(), dataFolders: ['/data'], location };
    const empty = { files: { copy }, ...status({ nodeCount: 5 }) };
    expect(concludeFrom([empty, empty, empty])).toMatch(
      /^Healthy.*no znodes.\nNext: Nothing, if .*dataDir was changed to \/data,.*\n.*cluster restore/,
    );
  });

  it('has no step for a healthy server whose files could not be read', () => {
    const files = { copy: new Unavailable('permission denied', { fix: 'Use sudo' }) };
    expect(concludeFrom([{ files }, {}, {}])).toMatch(/^Healthy.*$/);
  });

  it('has at most six lines if every server has another fault', () => {
    const servers = ['disk-full', 'permissions', 'heap-full', 'myid-missing', 'invalid-config'].map(crashed);
    expect(concludeFrom(servers, { voters: 5 }).split('\n')).toHaveLength(6);
  });
});

describe('with members that do not resolve each other, the conclusion', () => {
  const on = (network: string, server: Server): Server => ({
    ...server,
    runtime: { ...RUNTIME, ...server.runtime, container: { ...container, networks: [network] } },
  });
  const unresolved = (serverId: number, peer: number): Server =>
    looking([peer], `UnknownHostException: zoo${peer}`, { serverId });

  it('connects both a running and an exited container to the network of the first', () => {
    const exited = { ...down({ exitCode: 14 }), ...settings({ ...LINES, serverId: 3 }) };
    const servers = [on('zk', unresolved(1, 2)), on('other', unresolved(2, 1)), on('bridge', exited)];
    expect(reportOn(servers).conclusion.nextSteps).toEqual([
      expect.stringMatching(/quorumListenOnAllIPs=true. Do this for zoo2 and zoo3$/),
      expect.stringMatching(/: docker network connect zk zoo2$/),
      expect.stringMatching(/: docker network connect zk zoo3$/),
    ]);
  });

  it('does not suggest the default network, even if most members are on it', () => {
    const servers = [on('zk', unresolved(1, 2)), on('bridge', unresolved(2, 1)), on('bridge', unresolved(3, 1))];
    const conclusion = concludeFrom(servers);
    expect(conclusion).toContain('docker network connect zk zoo2');
    expect(conclusion).not.toContain('connect bridge');
  });
});

describe('a kill at the memory limit', () => {
  const killed = { ...RUNTIME, isOutOfMemory: true };

  it('is the cause of a crash loop while the container is running again', () => {
    const server = { ...DOWN, runtime: { ...killed, restarts: 3, memoryLimitBytes: 128 * MB } };
    expect(concludeFrom([server, {}, {}])).toMatch(/Cause: zoo1: .*limit of 128 MB.\nNext: .*docker update --memory/);
  });

  it('is not reported once the server was restarted with enough memory', () => {
    const server = { runtime: { ...killed, memoryLimitBytes: 4096 * MB } };
    expect(concludeFrom([server, {}, {}])).toMatch(/^Healthy/);
  });
});

describe('a small heap that is full', () => {
  it.each([
    [undefined, 1000],
    [512 * MB, 256],
  ])('is raised in one step, within a memory limit of %s', (memoryLimitBytes, expected) => {
    const env = { ...RUNTIME.env, ZK_SERVER_HEAP: '64' };
    const server = down({ exitCode: 1, env, memoryLimitBytes });
    const { log } = crashed('heap-full');
    expect(concludeFrom([{ ...server, log }, {}, {}])).toContain(`ZK_SERVER_HEAP=${expected}`);
  });
});

describe('a container that may not write its data', () => {
  const stepsFor = (user: string, env = RUNTIME.env) => {
    const runtime = {
      ...RUNTIME,
      state: 'stopped' as const,
      exitCode: 1,
      env,
      container: { ...container, user, volumes: { '/data': 'data' } },
    };
    return reportOn([{ ...crashed('permissions'), disks: HEALTHY.disks, runtime }, {}, {}]).conclusion.nextSteps;
  };

  it.each([
    ['1001:0', '1001:0'],
    ['', 'zookeeper'],
    ['0:0', 'zookeeper'],
  ])('gets a complete command if it starts as the user "%s"', (user, owner) => {
    expect(stepsFor(user)).toEqual([
      expect.stringMatching(`--volumes-from zoo1 --entrypoint sh zookeeper -c 'chown -R ${owner} /data && chmod `),
      'docker start zoo1',
    ]);
  });

  it('gets no command if an unknown image starts as root', () => {
    expect(stepsFor('', {}).join()).not.toContain('chown');
  });
});

describe('a name that did not resolve for a member that is serving', () => {
  const start = ['Using config: /conf/zoo.cfg'];
  const failure = ['ERROR - Failed connect to zoo2/<unresolved>:2888', 'java.net.UnknownHostException: zoo2'];
  const serving = ['INFO - Peer state changed: following - broadcast'];

  it.each([
    ['is harmless during its startup', [start, failure, serving], /^Healthy/],
    ['is reported if it has served before', [start, serving, failure, serving], /does not resolve/],
  ])('%s', (_, parts, expected) => {
    const lines = parts.flat().map((line) => ({ line }));
    expect(concludeFrom([{ log: analyzeLog(lines, { state: 'serving' }) }, {}, {}])).toMatch(expected);
  });
});

it('a full disk of a stopped container leads to the dry run of a purge', () => {
  expect(concludeFrom([crashed('disk-full'), {}, {}])).toMatch(
    /do not prune volumes.*zkd cluster purge --dry-run\nNext: docker start/,
  );
});

describe('a fix that needs a new container', () => {
  const env = { ...RUNTIME.env, ZOO_LOG_DIR: '/logs', JVMFLAGS: '-Xmx48m' };
  const crashedOn = (sample: string, ...anonymousVolumes: string[]): Server => ({
    ...crashed(sample),
    runtime: { ...RUNTIME, state: 'stopped', exitCode: 1, env, anonymousVolumes },
  });
  const stepsFor = (...servers: Server[]) => reportOn(servers).conclusion.nextSteps;

  it('follows one step that keeps the anonymous volumes of all affected servers', () => {
    const server = crashedOn('heap-full', '/data');
    expect(stepsFor(server, server, {})).toEqual([
      expect.stringMatching(/docker create --name zoo1-volumes --volumes-from zoo1 zookeeper && .* zoo2 zookeeper$/),
      'Start Java with -Xmx1000m in JVMFLAGS, which requires recreating the container. Do this for zoo1 and zoo2',
    ]);
  });

  it.each([
    ['/data', 'add --volumes-from zoo1-volumes'],
    ['/', 'copy its data'],
  ])('follows a precaution for a running server with data on %s', (mountPoint, expected) => {
    const disks = HEALTHY.disks?.map((disk) => ({ ...disk, mountPoint }));
    const runtime = { ...RUNTIME, anonymousVolumes: ['/data'] };
    expect(stepsFor({ ...clients(60), disks, runtime }, {}, {})[0]).toContain(expected);
  });

  it('comes first if the data is on named volumes', () => {
    expect(stepsFor(crashedOn('heap-full', '/logs'), {}, {})[0]).toMatch(/^Start Java/);
  });

  it('is the only kind of fix that gets a precaution', () => {
    expect(stepsFor(crashedOn('disk-full', '/data'), {}, {})[0]).toMatch(/^Free up/);
  });
});

describe('slow fsyncs and writes', () => {
  const cpu = { isSuspended: false, limit: undefined, hostCores: 4, hostLoad: 1, runnableTasks: 1 };
  const slowWrite = { ownSession: { writeMs: 900, longestTimeoutMs: undefined } };
  const slow = { ...slowWrite, ...metricsWith({}, { cnt_fsynctime: 1001, sum_fsynctime: 1800 }) };
  const throttled = (throttledNow: number) => ({ ...cpu, limit: { cores: 0.5, throttledNow, throttledOverall: 0.9 } });

  it('are explained by throttling, without advice about the disk', () => {
    const servers = [{ ...slow, cpu: throttled(0.94) }, slowWrite, {}];
    expect(concludeFrom(servers)).toMatch(
      /zoo1: .* 0.5 cores .* 94 %.*\nNext: .*Compose file.*: docker update --cpus 1 zoo1$/,
    );
    expect(
      reportOn(servers)
        .checks.flatMap(({ cures }) => cures)
        .join(),
    ).not.toContain('disk');
  });

  it('are not blamed on throttling that is over, or on a load that waits for the disk', () => {
    expect(concludeFrom([{ ...slow, cpu: { ...throttled(0), hostLoad: 40 } }, {}, {}])).toMatch(
      /^.*\n.*fsync.*\n.*dedicated disk$/,
    );
  });

  it('are explained by an overloaded host', () => {
    expect(concludeFrom([{ ...slowWrite, cpu: { ...cpu, hostLoad: 40, runnableTasks: 38 } }, {}, {}])).toContain(
      'load of 40 on 4 cores',
    );
  });
});

describe('a fix that needs a new container', () => {
  const anonymous = { ...RUNTIME, anonymousVolumes: ['/data'] };

  it('follows the warning about anonymous volumes, and no start of the old container follows it', () => {
    const server = crashed('myid-missing');
    const steps = reportOn([{ ...server, runtime: { ...anonymous, state: 'stopped' } }, {}, {}]).conclusion.nextSteps;
    expect(steps).toEqual([expect.stringContaining('--volumes-from'), expect.stringContaining('ZOO_MY_ID')]);
  });

  it('includes a higher limit of file descriptors', () => {
    const server = { runtime: anonymous, ...metricsWith({ open_file_descriptor_count: 990 }) };
    expect(reportOn([server, {}, {}]).conclusion.nextSteps[0]).toContain('--volumes-from');
  });

  it('is not the new znode for an exhausted counter', () => {
    const tree = { ...TREE, highestCounter: peakOf(2 ** 31 - 1), exhaustedParents: ['/a'] };
    expect(concludeFrom([{ runtime: anonymous }, {}, {}], { tree })).toMatch(
      /^(?![^]*--volumes-from)[^]*create it again/,
    );
  });

  it('names all servers with the fault, and replaces those that serve one at a time', () => {
    expect(concludeFrom([clients(60), clients(60), clients(60)])).toContain('zoo1, zoo2 and zoo3, one at a time');
  });
});

describe('a server on a host that zkd cannot reach', () => {
  const concludeFor = (listening: string, respondsLocally: boolean): string => {
    const facts = inside({ pid: 7, config: '/etc/zoo.cfg', 'listening addresses': listening });
    const server = { ...DOWN, ...facts, name: '10.0.0.5:2181', runsIn: 'host', probeFailure: 'silent' } as const;
    const report = createReport(factsWith({}, { voters: 1, servers: [{ ...server, respondsLocally }] }));
    return renderConclusion(mapAdvice(report, (fixes) => fixes.map(String)).conclusion, plain).join('\n');
  };

  it.each([
    ['00000000', true, /a firewall or the network.*\nNext: Allow TCP port 2181 .* needs no restart/],
    ['0600000A', true, /listens only on 10.0.0.6, and not on 10.0.0.5.*\nNext: In \/etc\/zoo.cfg/],
    ['00000000', false, /Cause: unknown/],
  ])('with the listening address %s, which responds there: %s', (listening, respondsLocally, expected) => {
    expect(concludeFor(listening, respondsLocally)).toMatch(expected);
    expect(concludeFor(listening, respondsLocally)).not.toContain('start the server');
  });
});
