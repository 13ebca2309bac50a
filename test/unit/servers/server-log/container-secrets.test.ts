/** The quotes from a container's log and health check omit the values of its secret variables. */
import { expect, it } from 'vitest';
import { ContainerAccess, requireAvailable } from '../../../../src/servers/access/index.js';
import { analyzeClientLog } from '../../../../src/servers/client-log/analyze.js';
import { analyzeLog } from '../../../../src/servers/server-log/analyze.js';
import { quoteLog } from '../../../../src/servers/server-log/quote.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';

const SECRET = 'correct-horse';

async function accessWithLog(...lines: string[]): Promise<ContainerAccess> {
  const engine = new FakeEngine();
  engine.addImage('app:1');
  const id = await engine.createContainer({ name: 'app', image: 'app:1', env: { STORE_PASS: SECRET } });
  await engine.startContainer(id);
  for (const line of lines) engine.log(id, line);
  engine.setHealth(id, 'unhealthy', `rejected ${SECRET}`);
  return new ContainerAccess(engine, (await engine.findContainer(id)) ?? id);
}

async function analyze(...lines: string[]) {
  const log = requireAvailable(await (await accessWithLog(...lines)).readLog());
  return analyzeLog(log.lines, { state: 'stopped', secrets: log.secrets });
}

it("a server's last exception", async () => {
  const { findings } = await analyze(
    '2026-01-01 10:00:00,000 [myid:] - ERROR [main:o.a.z.s.q.QuorumPeerMain@114] - Unexpected exception, exiting abnormally',
    `java.lang.IllegalStateException: cannot use ${SECRET}`,
  );
  expect(findings[0]?.cause).toContain('cannot use <redacted>');
});

it("a client's fatal error, even if the quote ends within the secret", async () => {
  const { entries } = await analyze(`Exception in thread "main" java.lang.Error: ${'x'.repeat(250)} ${SECRET} failed`);
  const { unknownExit } = analyzeClientLog(entries);
  expect(unknownExit).toContain('xxx <');
  expect(unknownExit).not.toContain('corr');
});

it('the output of a health check', async () => {
  const { container } = requireAvailable(await (await accessWithLog()).readRuntime());
  expect(container?.healthCheckOutput).toBe('rejected <redacted>');
});

it('a secret that is longer than the part of a line that zkd analyzes', () => {
  const secret = 'hunter2-'.repeat(200);
  const line = `Exception in thread "main" java.lang.Error: cannot parse ${secret}`;
  const { entries } = analyzeLog([{ line }], { secrets: [secret] });
  expect(analyzeClientLog(entries).unknownExit).toMatch(/cannot parse <redacted>$/);
});

it('a secret of which a pattern captures only the start', () => {
  const secret = 'hunter2-'.repeat(10);
  const line = `WARN - No authentication provider for scheme: ${secret} has digest`;
  const { findings } = analyzeLog([{ line }], { secrets: [secret] });
  expect(findings[0]?.cause).toContain('the scheme "<redacted>"');
});

it("a secret that contains a client's credentials", () => {
  const secret = 'digest:app:pw,hunter2';
  const line = `org.apache.zookeeper.KeeperException: KeeperErrorCode = InvalidACL for ${secret}`;
  const { entries } = analyzeLog([{ line }], { secrets: [secret] });
  expect(analyzeClientLog(entries).problems[0]?.quote).toMatch(/InvalidACL for <redacted>$/);
});

it.each([
  ['No authentication provider for scheme: app:hunter2', 'scheme'],
  ['not an SSL/TLS record: 68756e74657232', 'record'],
])('the password in "%s", although a secret is a word of that message', (line, secret) => {
  expect(quoteLog(line, [secret])).not.toMatch(/hunter2|68756e74657232/);
});
