import { describe, expect, it } from 'vitest';
import { CLIENT_ROWS } from '../../../../src/servers/client-log/classify.js';
import { createReport } from '../../../../src/operations/doctor/index.js';
import { factsWith } from '../../../support/doctor-facts.js';
import {
  examineText,
  expectedFamily,
  listClientSamples,
  readClientSample,
} from '../../../support/logs/client-samples.js';

/** Returns the lines of one client, without the prefix of Compose. */
const readLines = (sample: string, client: string): string[] =>
  readClientSample(sample, client)
    .split('\n')
    .map((line) => line.slice(`${client} | `.length));

async function findFamilies(lines: readonly string[]): Promise<string[] | undefined> {
  const { clients } = await examineText(lines.join('\n'));
  return clients[0]?.analysis.problems.map(({ row }) => row.family);
}

describe('the logs of real clients', () => {
  it.each(listClientSamples())('show their fault first: %s', async (sample) => {
    const { clients } = await examineText(readClientSample(sample));
    expect(clients).not.toEqual([]);
    for (const { name, analysis } of clients)
      expect(analysis.problems[0]?.row.family, name).toBe(expectedFamily(sample, name));
  });

  it('do not blame the client for the silence of a frozen server', async () => {
    const { clients } = await examineText(readClientSample('no-response'));
    const families = clients.flatMap(({ analysis }) => analysis.problems.map(({ row }) => row.family));
    expect(families).not.toContain('client-paused');
  });

  it('report a cause without the failed requests that follow from it', async () => {
    expect(await findFamilies(readLines('refused', 'curator'))).toEqual(['refused']);
    expect(await findFamilies(readLines('large-response', 'curator'))).toEqual(['large-response']);
  });

  it('report an expiry together with its cause', async () => {
    expect(await findFamilies(readLines('client-paused', 'kazoo'))).toEqual(['client-paused', 'expired']);
  });

  it('do not report a missing JAAS section if the connection is refused', async () => {
    const warning = readLines('jaas-section', 'java-3.4').filter((line) => line.includes('No JAAS'));
    const refused = readLines('refused', 'java-3.4');
    const lines = [...warning, ...refused].map((line) => line.replace(/^\[[^\]]*\]/, '[2026-01-01 00:00:00,000]'));
    expect(await findFamilies(lines)).toEqual(['refused']);
  });
});

describe('an excerpt without a layout', () => {
  const trace = readLines('refused', 'java-3.9');
  const start = trace.findIndex((line) => line.startsWith('java.net.ConnectException'));

  it('is a client of ZooKeeper if a stack frame shows that', async () => {
    expect(await findFamilies(trace.slice(start, start + 2))).toEqual(['refused']);
  });

  it('is not a client of ZooKeeper if the same exception comes from another library', async () => {
    expect(
      await findFamilies([trace[start] ?? '', '\tat org.postgresql.Driver.connect(Driver.java:1)']),
    ).toBeUndefined();
  });

  it('may be a Python traceback', async () => {
    const lines = readLines('unknown-error-code', 'kazoo');
    const traceback = lines.slice(lines.findIndex((line) => line.startsWith('Traceback'))).slice(0, 3);
    expect(await findFamilies(traceback)).toEqual(['unknown-error-code']);
  });

  it("may have only kazoo's messages", async () => {
    const warnings = readLines('unresolved-name', 'kazoo').flatMap((line) => line.split(' - WARNING - ').slice(1));
    expect(await findFamilies(warnings)).toEqual(['unresolved-name']);
  });
});

it("ignores the application's errors about other services", async () => {
  const other = ['2030-01-01 00:00:00,000 ERROR [main] com.example.Database - Connection refused'];
  expect(await findFamilies([...readLines('healthy', 'curator'), ...other])).toEqual([]);
});

it("compares a client's log with the logs of queried servers", async () => {
  const { servers, clients } = await examineText(readClientSample('handshake-closed.limit', 'kazoo', 'zk1'));
  const facts = factsWith({});
  const queried = facts.servers.slice(0, 1).map((server) => ({ ...server, log: servers[0]?.analysis }));
  const { checks } = createReport({ ...facts, servers: queried }, { servers: [], clients });
  expect(checks.find(({ id }) => id === 'client-log')?.message).toContain('maxClientCnxns');
});

it('has a fix for every cause', () => {
  expect(CLIENT_ROWS.filter(({ nature, fix }) => nature === 'cause' && fix === undefined)).toEqual([]);
});
