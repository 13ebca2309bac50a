/**
 * `leader run` on a real ensemble: who leads, who takes over, and when. For a single term and its hooks, see
 * test/commands/leader/run.test.ts.
 */
import { beforeAll, expect, it } from 'vitest';
import { loadInspection } from '../../../src/services/recipes/index.js';
import { readDeclaration } from '../../../src/servers/sessions/index.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { expectNoOverlap, makeTermLog } from '../../support/term-log.js';
import { resultOf, startZkd, type ZkdOptions } from '../../support/zkd.js';

const { inspectElection } = await loadInspection();
const ensembles = useEnsembles();
let session: ZooKeeperSession;
let connectOptions: ZkdOptions;
beforeAll(async () => {
  const { cluster } = await ensembles.share();
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  connectOptions = { env: { ZKD_CONNECT: cluster.connect, ZKD_SESSION_TIMEOUT: '6s' } };
});

const lead = (path: string, line: string) =>
  startZkd(['leader', 'run', path, '--', 'bash', '-c', line], connectOptions);
/** Waits until this process leads, and the election has this many other candidates. */
const leads = (path: string, { pid }: { readonly pid?: number | undefined }, candidates: number): Promise<void> => {
  const readState = async () => {
    const { state } = await inspectElection(session, path);
    return { pid: readDeclaration(Buffer.from(state.leader?.data ?? ''))?.pid, candidates: state.candidates.length };
  };
  return expect.poll(() => readState().catch(String), { timeout: 60_000, interval: 50 }).toEqual({ pid, candidates });
};

it('one of the candidates leads, and the next one takes over when it is killed', { tags: ['linux'] }, async () => {
  const log = await makeTermLog(ensembles);
  const one = lead('/killed', log.beat('one'));
  await log.begins('one');
  const two = lead('/killed', log.beat('two'));
  await leads('/killed', one, 1);
  one.kill('SIGKILL');
  await log.begins('two');
  expectNoOverlap(await log.terms());
  two.kill('SIGTERM');
  await log.release();
  await Promise.all([one, two]);
});

it('a leader that is asked to resign stops its command and rejoins the election, and a watch reports it', async () => {
  const path = '/asked';
  const watching = startZkd(['leader', 'watch', path, '--json'], connectOptions);
  let seen = '';
  watching.stdout.on('data', (chunk: Buffer) => (seen += chunk.toString()));
  /** Expects these events. Call it before the next change, because quick changes are reported only as their result. */
  const expectEvents = async (
    ...expected: readonly [string, { readonly pid?: number | undefined }][]
  ): Promise<void> => {
    const events = () =>
      seen
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as { type: string; holder: { owner: { declared: { pid: number } } } })
        .map(({ type, holder }) => [type, holder.owner.declared.pid]);
    await expect.poll(events, { timeout: 60_000 }).toEqual(expected.map(([type, { pid }]) => [type, pid]));
    seen = '';
  };
  const one = lead(path, 'trap "exit 0" TERM; echo one; while :; do sleep 0.1; done');
  let printed = '';
  one.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
  // A candidate is elected shortly before its command starts.
  const hasRun = (times: number) => expect.poll(() => printed, { timeout: 60_000 }).toBe('one\n'.repeat(times));
  await hasRun(1);
  await leads(path, one, 0);
  await expectEvents(['acquired', one]);
  const two = lead(path, 'echo two; exec sleep 600');
  await leads(path, one, 1);
  expect(await succeed(['leader', 'inspect', path], connectOptions)).toMatchObject({
    election: { recipe: 'curator-latch', leader: { owner: { declared: { pid: one.pid } } }, candidates: [{}] },
  });
  expect(await succeed(['leader', 'resign', path], connectOptions)).toMatchObject({
    leader: { owner: { declared: { pid: two.pid } } },
  });
  await leads(path, two, 1);
  await expectEvents(['released', one], ['acquired', two]);
  two.kill('SIGTERM');
  expect(resultOf(await two).exitCode).toBe(143);
  await leads(path, one, 0);
  await expectEvents(['released', two], ['acquired', one]);
  await hasRun(2);
  one.kill('SIGTERM');
  expect(resultOf(await one)).toMatchObject({ exitCode: 0, stdout: 'one\none' });
  await expectEvents(['released', one]);
  watching.kill('SIGINT');
  expect(resultOf(await watching).exitCode).toBe(130);
});
