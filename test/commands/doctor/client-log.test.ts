/** `doctor --log` on logs that real clients and their servers wrote. */
import { describe, expect, it } from 'vitest';
import type { CheckResult } from '../../../src/operations/doctor/index.js';
import { readClientSample } from '../../support/logs/client-samples.js';
import { runCommand } from '../../support/run-command.js';

const NO_ENGINE = new Error('The engine must not be opened');
const HOUR_MS = 3_600_000;

async function examine(input: string) {
  const { stdout, exitCode } = await runCommand('doctor', ['--log', '-', '--json'], NO_ENGINE, { input });
  const { checks } = JSON.parse(stdout) as { checks: CheckResult<string>[] };
  return { stdout, exitCode, ids: checks.map(({ id }) => id), check: checks.find(({ id }) => id === 'client-log') };
}

const shiftTimes = (log: string, ms: number): string =>
  log.replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, (time) =>
    new Date(Date.parse(`${time}Z`) + ms).toISOString().slice(0, 19).replace('T', ' '),
  );

describe('"Authentication failed" in the log of a real Flink', () => {
  const log = readClientSample('healthy.flink');

  it('is harmless if the client then connects without SASL', async () => {
    const { check, stdout } = await examine(log);
    expect(check?.status).toBe('pass');
    expect(check?.message).toContain('without SASL');
    expect(stdout).not.toContain('password is wrong');
  });

  it('is reported if no connection follows', async () => {
    const { check } = await examine(log.slice(0, log.indexOf('Socket connection established')));
    expect(check?.status).toBe('warn');
  });

  it('is reported if the log does not show a missing JAAS section', async () => {
    const { check } = await examine(log.replace(/.*(?:SASL configuration failed|No JAAS).*\n/g, ''));
    expect(check?.message).toContain('password is wrong');
  });

  it('is reported if a request is denied later', async () => {
    const error = 'org.apache.zookeeper.KeeperException$NoAuthException: KeeperErrorCode = NoAuth for /flink';
    const { check } = await examine(`${log}flink | ${error}\n`);
    expect(check?.message).toContain('JAAS file has no section');
  });
});

describe("a client's log alone", () => {
  it('fails if it ends without a connection, and quotes the deciding line', async () => {
    const { check, ids, exitCode } = await examine(readClientSample('refused', 'java-3.9'));
    expect(ids).toEqual(['client-log']);
    expect(check?.message).toContain('"java.net.ConnectException: Connection refused", server localhost:2181');
    expect(check?.message).not.toContain('SASL');
    expect(exitCode).toBe(10);
  });

  it('gets a warning if the client has connected again', async () => {
    const { check } = await examine(readClientSample('disconnected.election', 'curator'));
    expect(check?.status).toBe('warn');
    expect(check?.cures.at(-1)).toContain('--log');
  });

  it('passes only if it shows a connection', async () => {
    const log = readClientSample('healthy', 'java-3.9');
    expect((await examine(log)).check?.status).toBe('pass');
    const { check } = await examine(log.slice(0, log.indexOf('Socket connection established')));
    expect(check?.status).toBe('unknown');
    expect(check?.message).toContain('harmless');
  });

  it.each([
    ['<Error> shop.orders: Code: 999. Coordination::Exception: Session expired. (KEEPER_EXCEPTION)', 'fail'],
    ['<Error> executeQuery: Code: 242. DB::Exception: table metadata was not found in zookeeper', 'unknown'],
    ['<Error> executeQuery: Code: 60. DB::Exception: Table shop.other does not exist', 'pass'],
  ])('of ClickHouse that ends with %s gets the status %s', async (line, status) => {
    const { check } = await examine(
      '2026.03.02 10:00:01.100000 [ 700 ] {} <Information> ZooKeeperClient: Connected to ZooKeeper at 10.0.0.5:2181\n' +
        `2026.03.02 10:04:09.100000 [ 702 ] {} ${line}\n`,
    );
    expect(check?.status).toBe(status);
  });

  it('passes if the client only had to wait for its server at its start', async () => {
    const attempts = readClientSample('refused', 'kazoo').split('\n').slice(0, 4).join('\n');
    const { check } = await examine(`${attempts}\n${readClientSample('healthy', 'kazoo')}`);
    expect(check?.status).toBe('pass');
    expect(check?.message).toContain('2 failed attempts');
  });

  it('does not pass with an unknown warning of the library', async () => {
    const warning = 'curator | 2030-01-01 00:00:00.000 [main] WARN org.apache.zookeeper.ClientCnxn - Something new';
    const { check } = await examine(`${readClientSample('healthy', 'curator')}\n${warning}`);
    expect(check).toMatchObject({ status: 'unknown', groups: [{ nature: 'unknown', message: 'Something new' }] });
  });

  it.each([
    'java.io.IOException: Xid out of order. Got Xid 2 for a packet with details: request:: /db,#68756e74657232',
    'org.apache.zookeeper.KeeperException: KeeperErrorCode = InvalidACL for digest:app:hunter2:cdrwa',
    'WARN ClientCnxn - SASL configuration failed: LoginException: password="hunter2"',
  ])('is quoted without secrets: %s', async (line) => {
    const { stdout, check } = await examine(line);
    expect(check?.status).toMatch(/fail|warn/);
    expect(stdout).not.toMatch(/hunter2|68756e74657232/);
  });
});

describe('the log of Kafka or Solr', () => {
  it.each(['healthy.kafka-1', 'healthy.kafka-2', 'healthy.solr'])('passes despite its warnings: %s', async (sample) => {
    expect((await examine(readClientSample(sample))).check?.status).toBe('pass');
  });

  it.each([
    ['other-data.kafka', 'kafka'],
    ['kafka-ahead.leader', 'kafka'],
    ['solr-core-unlisted', 'solr'],
  ])('leads to the manual if ZooKeeper has lost its data: %s', async (sample, page) => {
    const { check } = await examine(readClientSample(sample));
    expect(check).toMatchObject({ status: 'warn', cures: [expect.stringContaining(`docs/${page}.md`)] });
  });

  it('is not healthy if it ends with an unknown fatal error', async () => {
    const { check, stdout } = await examine(readClientSample('fatal.kafka'));
    expect(check?.status).toBe('warn');
    expect(check?.message).toMatch(/ends with a fatal error .*Address already in use/);
    expect(JSON.parse(stdout)).toMatchObject({
      conclusion: { summary: expect.stringContaining('had failed') as string },
    });
  });

  it.each([
    ['[TIME] ERROR Shutdown broker because all log dirs in /var/lib/kafka have failed (kafka.log.LogManager)', 'warn'],
    ['Terminating due to java.lang.OutOfMemoryError: Java heap space', 'warn'],
    ['# A fatal error has been detected by the Java Runtime Environment:', 'warn'],
    ['[TIME] ERROR Could not start Solr. Check solr/home property and the logs', 'warn'],
    ['[TIME] ERROR Error while fetching from the partition fatal-errors-0 (kafka.server.ReplicaFetcher)', 'pass'],
    ['[TIME] ERROR org.apache.solr.common.SolrException: undefined field fatal', 'pass'],
  ])('that ends with "%s" is a %s', async (line, status) => {
    const last = `kafka | ${line.replace('TIME', '2099-01-01 00:00:00,000')}`;
    expect((await examine(readClientSample('healthy.kafka-1') + last)).check?.status).toBe(status);
  });

  it.each([
    ['has connected again', readClientSample('healthy.kafka-1')],
    ['logs for a long time', 'kafka | [2099-01-01 00:00:00,000] INFO Rolled new log segment (kafka.log.LocalLog)'],
  ])('passes if the application %s after a fatal error', async (_title, later) => {
    expect((await examine(readClientSample('fatal.kafka') + later)).check?.status).toBe('pass');
  });
});

describe("a client's log with those of its servers", () => {
  it.each([
    ['handshake-closed.limit', /zk1 logged .*maxClientCnxns/],
    ['handshake-closed.no-quorum', /zk1 was not serving requests/],
    ['handshake-closed.tls-port', /zk1 logged .*TLS port without TLS/],
    ['handshake-closed.plain-port', /zk1 logged .*TLS on its plain port/],
    ['disconnected.large-request', /zk1 logged .*request of 1100\d+ bytes/],
    ['disconnected.client-ahead', /zk1 logged .*has seen zxid/],
    ['disconnected.election', /the servers held an election/],
    ['client-paused', /zk1 expired the session 0x/],
  ])('says what happened there: %s', async (sample, expected) => {
    const { check, ids } = await examine(readClientSample(sample, 'java-3.9', 'zk1', 'zk2', 'zk3'));
    expect(ids).toContain('log');
    expect(check?.message).toMatch(expected);
  });

  const examineShifted = (sample: string) =>
    examine(
      `${shiftTimes(readClientSample(sample, 'curator'), 2 * HOUR_MS)}\n${readClientSample(sample, 'zk1', 'zk2', 'zk3')}`,
    );

  it('corrects another time zone by the start of the session', async () => {
    const { check } = await examineShifted('disconnected.election');
    expect(check?.message).toMatch(/timestamps are .* behind\), the servers held an election/);
  });

  it('says so if they do not cover that time', async () => {
    const { check } = await examineShifted('handshake-closed.limit');
    expect(check?.message).toContain('do not cover that time');
    expect(check?.message).not.toContain('maxClientCnxns');
  });
});
