/** Failover of a container between two engines. For rejected containers, see test/commands/leader/run.test.ts. */
// @module-tag root
import { writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { usePrivateEngine } from '../../support/machines/private-engine.js';
import { docker, IMAGE, useEnsembles } from '../../support/scenario.js';
import { expectNoOverlap, makeTermLog, type TermLog } from '../../support/term-log.js';
import { startZkd, type ZkdOptions } from '../../support/zkd.js';

/** The longest timeout that the servers grant, so that a busy machine does not cause a lost leadership. */
const SESSION_MS = 10_000;
const TICK_MS = 500;
/** The time that the container takes to start on a busy machine. */
const START_MS = 5000;
const BOUND_MS = SESSION_MS + 1.5 * TICK_MS + 1000 + START_MS;
const PATH = '/led';

const other = usePrivateEngine({ isSecondary: true });
const ensembles = useEnsembles();
const container = `zkd-led-${process.pid}`;
let connectOptions: ZkdOptions;
let log: TermLog;
let session: ZooKeeperSession;
beforeAll(async () => {
  const { cluster } = await ensembles.share(3);
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  connectOptions = { env: { ZKD_CONNECT: cluster.connect, ZKD_SESSION_TIMEOUT: `${SESSION_MS}ms` } };
  log = await makeTermLog(ensembles);
  ensembles.defer(() => docker('rm', '--force', '--volumes', container));
  await createContainer([], 'here');
  await createContainer(['--host', `unix://${other.socket}`], 'there');
});

/** Creates a container that logs heartbeats, under a new id at each start, and ignores SIGTERM. */
async function createContainer(engine: readonly string[], id: string): Promise<void> {
  const folder = dirname(log.file);
  const settings = ['--name', container, '--volume', `${folder}:${folder}`, '--entrypoint', 'bash', '--user', '0'];
  await docker(...engine, 'create', ...settings, IMAGE, '-c', `me=${id}-$EPOCHREALTIME; ${log.beat('$me')}`);
}

/** The combined stderr of the candidates. */
let stderr = '';
/** Starts a candidate, and waits until the queue has `count` entries. */
async function candidate(count: number, ...args: string[]) {
  const started = startZkd(
    ['leader', 'run', PATH, '--container', container, '--grace', '500ms', ...args],
    connectOptions,
  );
  started.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  await queued(count);
  return { zkd: started };
}
const queued = (count: number) =>
  expect
    .poll(async () => ((await session.exists(PATH)) ? (await session.children(PATH)).children.length : 0), {
      timeout: 60_000,
    })
    .toBe(count);
/** Waits for the term with this number, expects it on the engine `id`, and returns its start time. */
async function term(number: number, id: string): Promise<number> {
  const found = await retryUntil(async () => (await log.terms())[number - 1], { timeoutMs: 60_000, intervalMs: 20 });
  expect(found?.id ?? '', `term ${number}\n${stderr}`).toMatch(new RegExp(`^${id}-`));
  return found?.firstMs ?? 0;
}

it('a container moves to the other engine in time if its zkd or its engine fails, and never runs on both', async () => {
  const first = await candidate(1);
  await term(1, 'here');
  const second = await candidate(2, '--docker-host', `unix://${other.socket}`);
  const killedAt = Date.now();
  first.zkd.kill('SIGKILL');
  expect((await term(2, 'there')) - killedAt).toBeLessThan(BOUND_MS);

  const third = await candidate(2);
  const cutAt = Date.now();
  await other.cutPower();
  expect((await term(3, 'here')) - cutAt).toBeLessThan(BOUND_MS);
  // Its exit code is lost with the engine.
  expect(stderr).toContain(`"${container}" exited with code 255`);

  await other.start();
  await queued(2);
  const stoppedAt = Date.now();
  third.zkd.kill('SIGSTOP');
  expect((await term(4, 'there')) - stoppedAt).toBeLessThan(BOUND_MS);
  third.zkd.kill('SIGKILL');
  second.zkd.kill('SIGTERM');
  await Promise.all([first.zkd, second.zkd, third.zkd]);
  const terms = await log.terms();
  expect(terms).toHaveLength(4);
  expectNoOverlap(terms);
});

it('a suspended leader leaves a shared container alone once the next leader has started it', async () => {
  await queued(0);
  const earlierTerms = (await log.terms()).length;
  // A candidate joins the election only while the container is not running, so the first one waits for the second.
  const gate = `${log.file}.gate`;
  const first = await candidate(1, '--on-elected', `until [ -e ${gate} ]; do sleep 0.1; done`);
  const second = await candidate(2);
  await writeFile(gate, '');
  await term(earlierTerms + 1, 'here');
  first.zkd.kill('SIGSTOP');
  await queued(1);
  await term(earlierTerms + 2, 'here');
  const waitMessage = 'waiting until it stops';
  stderr = '';
  first.zkd.kill('SIGCONT');
  await expect.poll(() => stderr, { timeout: 30_000 }).toContain(waitMessage);
  expect(stderr).not.toContain('exited with code');
  expect(await log.terms()).toHaveLength(earlierTerms + 2);
  first.zkd.kill('SIGTERM');
  second.zkd.kill('SIGTERM');
  await Promise.all([first.zkd, second.zkd]);
});
