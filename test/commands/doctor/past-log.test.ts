/** The conclusion of `doctor --log`, for logs that go on after their outage. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readEnsembleLog } from '../../support/logs/ensembles.js';
import { SAMPLES_FOLDER } from '../../support/logs/samples.js';
import { runCommand } from '../../support/run-command.js';

const examine = (input: string, ...flags: string[]) =>
  runCommand('doctor', ['--log', '-', ...flags], new Error('The engine must not be opened'), { input });
const report = async (input: string, ...flags: string[]) => (await examine(input, ...flags)).stdout;
const sample = (name: string): string => readFileSync(join(SAMPLES_FOLDER, `${name}.txt`), 'utf8');
const line = (clock: string, message: string, level = 'INFO'): string =>
  `2025-03-01 ${clock},000 [myid:1] - ${level}  [main:o.a.z.s.q.QuorumPeer@1] - ${message}\n`;

const start = (clock: string): string => line(clock, 'Reading configuration from: /conf/zoo.cfg');
const serve = (clock: string): string => line(clock, 'Peer state changed: following - broadcast');
const crash = (clock: string, error: string): string =>
  line(clock, `Severe unrecoverable error, from thread : SyncThread:1\njava.io.IOException: ${error}`, 'ERROR');
const missPeer = (clock: string): string =>
  line(clock, 'Cannot open channel to 2 at election address zk2:3888\njava.net.UnknownHostException: zk2', 'WARN') +
  line(clock, 'Notification time out: 400 ms');
const FULL_DISK =
  serve('01:00:00') +
  crash('02:00:00', 'No space left on device') +
  start('02:30:00') +
  line('02:30:01', 'LOOKING') +
  serve('02:30:02');

describe('the last outage of a saved log', () => {
  it('is found before more lines than are kept, and does not change the exit code', async () => {
    const { stdout, exitCode } = await examine(FULL_DISK + line('09:00:00', 'x'.repeat(4000)).repeat(2200));
    expect(stdout).toMatch(
      /^Recovered: .*from 2025-03-01 02:00:00 to 2025-03-01 02:30:02.\nCause: .*no space.*\nNext: If it happens again/,
    );
    expect(stdout).toContain('lines were searched only for outages');
    expect(stdout).toContain('zkd cluster trace --log - --since 2025-03-01T01:59:00.000Z');
    expect(exitCode).toBe(0);
  });

  it.each(['disk-full', 'permissions', 'log-damaged', 'epoch-ahead', 'id-not-listed', 'invalid-config', 'port-in-use'])(
    'has the same cause after the recovery as before: %s',
    async (name) => {
      const recovery = (start('01:00:00') + serve('01:00:01')).replaceAll('2025', '2035').replaceAll('myid:1', 'myid:');
      const [, cause] = (await report(sample(name))).split('\n');
      expect((await report(sample(name) + recovery)).split('\n', 2)).toEqual([
        expect.stringMatching(/^Recovered/),
        cause,
      ]);
    },
  );

  it('can be a long election', async () => {
    const stdout = await report(FULL_DISK + missPeer('04:00:00') + missPeer('04:01:00') + serve('04:01:30'));
    expect(stdout).toMatch(/^Recovered: .*04:00:00.*\nCause: the name zk2 [^]*last of 2 outages/);
  });

  it("is not the short election during a peer's restart", async () => {
    expect(await report(serve('01:00:00') + missPeer('04:00:00') + serve('04:00:02'))).toMatch(/^Healthy/);
  });

  it('gets its cause from the logs of all members', async () => {
    const stdout = await report(readEnsembleLog('pause'));
    expect(stdout).toMatch(/^Recovered.*\nCause: zk3 .*paused/);
    expect(stdout).not.toContain(' ago');
  });

  it('has the times of a log with a time zone, and so has --since', async () => {
    const log = FULL_DISK.replaceAll(',000', ',000+02:00');
    expect(await report(log, '--since', '2025-03-01 01:30:00,000')).toMatch(
      /from 2025-03-01 02:00:00[^]*1 time, 2025-03-01 02:00:00/,
    );
    expect(await report(log, '--since', '2025-03-01T00:10:00Z')).toMatch(/^Healthy[^]*--since left out 3 lines/);
  });
});

it('rejects a --since that leaves no line', async () => {
  expect((await examine(FULL_DISK, '--since', '2025-03-02')).exitCode).toBe(2);
});

it("does not warn of a timeout during a peer's restart", async () => {
  const timeout = line(
    '04:00:00',
    'Exception when following the leader\njava.net.SocketTimeoutException: Read timed out',
    'WARN',
  );
  const follower = serve('01:00:00') + timeout + serve('04:00:02');
  const leader = (serve('01:00:00') + start('04:00:10') + serve('04:00:12')).replaceAll('myid:1', 'myid:2');
  expect((await examine(`==> a <==\n${follower}==> b <==\n${leader}`, '--strict')).exitCode).toBe(0);
});

it('shows the space at the end of an address', async () => {
  const log = line(
    '01:00:00',
    'Invalid config, exiting abnormally\na.QuorumPeerConfig$ConfigException: Address unresolved: zk1:3888 ',
    'ERROR',
  );
  expect(await report(log)).toContain('zk1:3888 ", which ends with a space');
});

it('names the missing client port of a single server', async () => {
  const messages = ['clientPort is not set', 'secureClientPort is not set', 'Using checkIntervalMs=60000'];
  expect(await report(messages.map((text) => line('01:00:00', text)).join(''))).toMatch(
    /^Down.*\nCause: it has no client port/,
  );
});

it('prints an exception once below the conclusion', async () => {
  const stdout = await report(sample('exception'));
  expect(stdout.slice(stdout.indexOf('\n\n')).match(/ClassCastException/g)).toHaveLength(1);
});

describe('the log of a client without a table', () => {
  const refused =
    '2025/03/01 10:00:00 failed to connect to 10.0.0.1:2181: dial tcp 10.0.0.1:2181: connect: connection refused\n';

  it.each([
    ['is refused', refused],
    ['does not resolve', 'panic: lookup zk-0 on 127.0.0.11:53: no such host'],
    ['to connect timed out', 'level=error msg="dial tcp 10.0.0.1:2181: i/o timeout"'],
    [
      'is refused',
      '2025-03-01 10:00:00,000:7(0x7f):ZOO_ERROR@handle_socket_error_msg@1758: Socket [10.0.0.1:12181] zk retcode=-4, errno=111(Connection refused): server refused to accept the client',
    ],
    [
      'does not resolve',
      '2025.03.01 10:00:00.000000 [ 7 ] {} <Error> ZooKeeper: Cannot use ZooKeeper host k:2181, reason: Host not found',
    ],
  ])('shows that a server %s: %s', async (cause, log) => {
    expect((await report(log)).split('\n')[1]).toContain(cause);
  });

  it('passes if the client has connected afterwards', async () => {
    expect(await report(`${refused}2025/03/01 10:00:01 authenticated: id=7, timeout=4000\n`)).toMatch(/^Healthy/);
  });

  it('is not blamed for the connection to a database', async () => {
    expect(await report(refused.replaceAll('2181', '5432'))).toMatch(/^Unknown/);
  });
});
