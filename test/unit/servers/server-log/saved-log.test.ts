import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { splitEntries } from '../../../../src/servers/server-log/entries.js';
import { parseLineFields } from '../../../../src/servers/server-log/line-fields.js';
import { readSavedLog, type SavedSource } from '../../../../src/servers/server-log/saved/saved-log.js';

const MESSAGE = 'Cannot open channel to 2 at election address zk-2/10.0.0.2:3888';
const LOGGER = 'org.apache.zookeeper.server.quorum.QuorumCnxManager';
const WARNING = `2026-03-01 10:00:00,123 [myid:] - WARN  [WorkerSender[myid=1]:o.a.z.s.q.QuorumCnxManager@401] - ${MESSAGE}`;
const LINES = [WARNING, 'java.net.ConnectException: Connection refused', '\tat java.base/sun.nio.ch.Net.pollConnect'];
const TEXT = `${LINES.join('\n')}\n`;
const LOGGED = '2026-03-01T10:00:00.123000000Z';
const COLLECTED = '2026-03-01T09:00:00.123456789Z';

/** Delivers the content in chunks that split characters and line ends. */
function read(content: string | Buffer, chunkSize = 7): Promise<SavedSource[]> {
  const bytes = Buffer.from(content);
  const chunks: Buffer[] = [];
  for (let start = 0; start < bytes.length; start += chunkSize) chunks.push(bytes.subarray(start, start + chunkSize));
  return readSavedLog('-', { stdin: Readable.from(chunks) });
}

const withPrefix = (prefix: string): string => LINES.map((line) => `${prefix}${line}\n`).join('');

describe('a saved log', () => {
  it.each([
    ['no prefix', '', 'stdin', LOGGED],
    ['--timestamps', `${COLLECTED} `, 'stdin', COLLECTED],
    ['--timestamps in another time zone', '2026-03-01T10:00:00.123456789+01:00 ', 'stdin', COLLECTED],
    ['kubectl --prefix', '[pod/zk-0/zookeeper] ', 'zk-0/zookeeper', LOGGED],
    ['kubectl --prefix --timestamps', `[pod/zk-0/zookeeper] ${COLLECTED} `, 'zk-0/zookeeper', COLLECTED],
    ['the prefix of a Kubernetes node', `${COLLECTED} stdout F `, 'stdin', COLLECTED],
    ['the prefix of Compose', 'zoo1-1  | ', 'zoo1-1', LOGGED],
    ['the colours of Compose', `\x1b[36mzoo1-1  | \x1b[0m${COLLECTED} `, 'zoo1-1', COLLECTED],
    ['the prefix of a swarm', `${COLLECTED} zk.1.x7@host1    | `, 'zk.1.x7@host1', COLLECTED],
    ['journalctl', 'Mar 01 10:00:00 host1 zkServer.sh[812]: ', 'host1 zkServer.sh', LOGGED],
  ])('is read with %s', async (_, prefix, name, time) => {
    expect(await read(withPrefix(prefix))).toMatchObject([
      {
        name,
        isZooKeeper: true,
        memberIds: [1],
        hasTimeZone: time === COLLECTED,
        lines: LINES.map((line) => ({ time, line })),
      },
    ]);
  });

  it("has the journal's time zone and the server's milliseconds", async () => {
    expect(await read(`2026-03-01T10:00:00+0100 host1 java[812]: ${WARNING}`)).toMatchObject([
      { hasTimeZone: true, lines: [{ time: '2026-03-01T09:00:00.123000000Z', line: WARNING }] },
    ]);
  });

  it("is read from Docker's own file", async () => {
    const record = JSON.stringify({ log: `${WARNING}\n`, stream: 'stdout', time: COLLECTED });
    expect(await read(record)).toMatchObject([{ lines: [{ time: COLLECTED, line: WARNING }] }]);
  });

  it.each([
    ['CRLF', TEXT.replaceAll('\n', '\r\n')],
    ['trailing spaces', TEXT.replaceAll('\n', '  \n')],
    ['no-break spaces', TEXT.replaceAll(' ', '\u00a0')],
    ['a byte-order mark', `\ufeff${TEXT}`],
    ['UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
    ['gzip', gzipSync(TEXT)],
    ['the zero bytes that log rotation leaves', `${'\0'.repeat(5000)}${TEXT}`],
  ])('is the same with %s', async (_, content) => {
    expect(await read(content)).toEqual(await read(TEXT));
  });

  it('is read in any encoding', async () => {
    expect(await read(Buffer.from(`${'é'.repeat(500)}\n${WARNING}`, 'latin1'))).toMatchObject([{ isZooKeeper: true }]);
  });

  it('separates its sources, and gives a stack trace the time of its own source', async () => {
    const kafka = '[2026-03-01 11:00:00,000] INFO Opening socket connection (org.apache.zookeeper.ClientCnxn)';
    expect(await read(`zk | ${WARNING}\nkafka | ${kafka}\nzk | ${LINES[1]}\n`)).toMatchObject([
      { name: 'zk', isZooKeeper: true, lines: [{ time: LOGGED }, { time: LOGGED }] },
      { name: 'kafka', isZooKeeper: false },
    ]);
  });

  it('keeps only its last lines if it is large, but reports every line', async () => {
    let count = 0;
    const chunks = [...Array<string>(1000).fill(`${'x'.repeat(10_000)}\n`), TEXT];
    const [source] = await readSavedLog('-', { stdin: Readable.from(chunks), onLine: () => (count += 1) });
    expect(count).toBe(1003);
    expect(source?.omittedLines).toBeGreaterThan(0);
    expect(source?.lines).toHaveLength(count - (source?.omittedLines ?? 0));
    expect(source?.lines.at(-3)?.line).toBe(WARNING);
  });

  it.each([
    ['empty', ' \n\n', 'is empty'],
    ['a transaction log', 'ZKLG\0\0\0\x02', 'is a transaction log or a snapshot'],
    ['a truncated gzip file', gzipSync(TEXT).subarray(0, 60), 'cannot be read: gzip'],
  ])('is rejected if it is %s', async (_, content, message) => {
    await expect(read(content)).rejects.toMatchObject({
      code: 'usage',
      message: expect.stringContaining(message) as string,
    });
  });

  it.each(['/no/such.log', tmpdir()])('is named in the error if it cannot be read', async (file) => {
    await expect(readSavedLog(file, { stdin: Readable.from([]) })).rejects.toThrow(`The log ${file} cannot be read`);
  });
});

describe('a line of a log', () => {
  it.each([
    ['Apache', WARNING],
    ['Apache 3.6', `2026-03-01 10:00:00,123 [myid:1] - WARN  [WorkerSender[myid=1]:QuorumCnxManager@401] - ${MESSAGE}`],
    ['Debian', `2026-03-01 10:00:00,123 - WARN  [WorkerSender[myid=1]:QuorumCnxManager@401] - ${MESSAGE}`],
    ['Confluent', `[2026-03-01 10:00:00,123] WARN ${MESSAGE} (${LOGGER})`],
    ['Strimzi', `2026-03-01 10:00:00,123 WARN ${MESSAGE} (${LOGGER}) [WorkerSender[myid=1]]`],
    ['Pulsar', `2026-03-01T10:00:00,123+0000 [WorkerSender[myid=1]] WARN  ${LOGGER} - ${MESSAGE}`],
    ['Cloudera', `2026-03-01 10:00:00,123 WARN ${LOGGER}: ${MESSAGE}`],
  ])('is understood in the layout of %s', async (_, line) => {
    expect(parseLineFields(line)).toMatchObject({ level: 'WARN', message: MESSAGE });
    expect(await read(line)).toMatchObject([{ name: 'stdin', isZooKeeper: true, lines: [{ time: LOGGED }] }]);
  });

  it.each([
    ['Spring Boot', `2026-03-01 10:00:00.123  WARN 7 --- [ool-1-thread-1] ${LOGGER}   : ${MESSAGE}`],
    ['Spark', `26/03/01 10:00:00 WARN QuorumCnxManager: ${MESSAGE}`],
    ['Solr', `2026-03-01 10:00:00.123 WARN  (zkCallback-1) [   ] o.a.z.s.q.QuorumCnxManager ${MESSAGE}`],
    ['Flink', `2026-03-01 10:00:00,123 WARN  ${LOGGER}  [] - ${MESSAGE}`],
    ['slf4j-simple', `[main-SendThread(zk:2181)] WARN ${LOGGER} - ${MESSAGE}`],
    ['Python', `WARNING:kazoo.client:${MESSAGE}`],
    ['Bitnami', `zookeeper 10:00:00.12 WARN  ==> ${MESSAGE}`],
    ['ClickHouse Keeper', `2026.03.01 10:00:00.123456 [ 22 ] {} <Warning> RaftInstance: ${MESSAGE}`],
  ])('has its level and message in the layout of %s', (_, line) => {
    expect(parseLineFields(line)).toMatchObject({ level: 'WARN', message: MESSAGE });
  });

  const refused = { name: 'java.net.ConnectException', message: 'Connection refused' };
  it.each([
    ['logstash', { '@timestamp': '2026-03-01T10:00:00.123Z', logger_name: LOGGER, stack_trace: LINES[1] }],
    ['log4j 2', { instant: { epochSecond: 1772359200, nanoOfSecond: 123e6 }, loggerName: LOGGER, thrown: refused }],
  ])('is converted from the JSON of %s', async (_, record) => {
    const [source] = await read(JSON.stringify({ ...record, level: 'WARN', message: MESSAGE }));
    expect(source?.isZooKeeper).toBe(true);
    expect(splitEntries(source?.lines ?? [])).toMatchObject([
      { level: 'WARN', message: MESSAGE, exceptions: [LINES[1]], timeMs: Date.parse(LOGGED) },
    ]);
  });

  it("is taken from the journal's JSON", async () => {
    const record = { MESSAGE: WARNING, __REALTIME_TIMESTAMP: '1772359200123000', _HOSTNAME: 'host1' };
    expect(await read(JSON.stringify(record))).toMatchObject([
      { name: 'host1', hasTimeZone: true, lines: [{ time: LOGGED, line: WARNING }] },
    ]);
  });
});
