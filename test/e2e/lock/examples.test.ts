/** Every help example about locks, leaders and sessions works unchanged on a real ensemble. */
// @module-tag linux
// @module-tag portable-node
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { testEnsembleName } from '../../support/ensembles.js';
import {
  commandsWithExamples,
  examplesOf,
  useExampleRunner,
  type Running,
} from '../../support/scenarios/help-examples.js';
import { createLockPath, docker, IMAGE, useEnsembles, type Cluster } from '../../support/scenario.js';
import { startZkdContainer, type ZkdContainer } from '../../support/machines/zkd-container.js';

const ensembles = useEnsembles();
const container = `${testEnsembleName()}-cron`;
let cluster: Cluster;
let session: ZooKeeperSession;
let holder: ZkdContainer;
/** Runs the examples, with stubs for the programs that they call. */
const typing = useExampleRunner(() => ({ ZKD_CONNECT: cluster.connect }), {
  'migrate.sh': 'echo "migrate with $ZKD_LOCK_PATH"',
  'backup.sh': 'echo backup',
  'report.sh': 'echo report',
  make: 'echo made',
  announce: 'echo "announce $1"',
  scheduler: 'echo schedule; exec sleep 600',
  api: 'echo serve; exec sleep 600',
  dot: 'exec cat',
});
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  await createLockPath(cluster, '/locks/migrate');
  const controller = '{"version":2,"brokerid":1,"timestamp":"1700000000000","kraftControllerEpoch":-1}';
  await session.create('/controller', Buffer.from(controller), { mode: 'ephemeral' });
  ensembles.defer(() => docker('rm', '--force', '--volumes', container));
  await docker('create', '--init', '--name', container, '--entrypoint', '/bin/sleep', IMAGE, 'infinity');
  holder = await startZkdContainer(ensembles, '--network', cluster.network);
});

const here = (example: string): string =>
  example.replace('--container cron', `--container ${container}`).replace('0x1000553d0620004', session.id);
const reaches = (count: number, path: string) =>
  expect
    .poll(async () => ((await session.exists(path)) ? (await session.children(path)).children.length : 0), {
      timeout: 60_000,
    })
    .toBe(count);

/** Runs every example of the command, and returns the output of each. */
async function typeAll(id: string): Promise<string[]> {
  const answers: string[] = [];
  for (const example of examplesOf(id).map(here)) {
    const { exitCode, output } = await typing.type(example);
    // With --check, exit code 10 means that the lock is held.
    expect(exitCode, `${example}\n${output}`).toBe(example.includes('--check') ? 10 : 0);
    answers.push(output);
  }
  return answers;
}

/** Runs the example, and presses Ctrl-C once its output matches the pattern. */
async function interrupt(example: string, pattern: RegExp, code = 130): Promise<void> {
  const { exitCode, output } = await typing.interrupt(here(example), pattern);
  expect(exitCode, `${example}\n${output}`).toBe(code);
}

const UNHELD = ['lock:run', 'lock:hold', 'lock:wait', 'leader:run'];
const HELD = ['lock:inspect', 'lock:ls', 'session:ls', 'session:inspect', 'lock:watch', 'lock:graph', 'lock:break'];
const LED = ['leader:inspect', 'leader:ls', 'leader:watch', 'leader:resign'];

it('covers every command', () => {
  expect(commandsWithExamples(/^(lock|leader|session):/).sort()).toEqual([...UNHELD, ...HELD, ...LED].sort());
});

it('the examples of lock:run work', async () => {
  expect(await typeAll('lock:run')).toEqual(['migrate with /locks/migrate', 'backup', 'made', 'report']);
});

it('the examples of lock:wait work', async () => {
  for (const output of await typeAll('lock:wait')) expect(output).toContain('free');
});

it('the examples of lock:hold work', async () => {
  const [inScript = '', forScript = '', ...others] = examplesOf('lock:hold');
  expect(others).toEqual([]);
  expect(await typing.type(inScript)).toMatchObject({
    exitCode: 0,
    output: expect.stringMatching(/^held as \/locks\/deploy\//) as string,
  });
  await interrupt(forScript, /"node":"\/locks\/deploy\//);
});

it('the examples do no work while another client holds the lock', async () => {
  const holders = ['/locks/deploy', '/locks/backup'].map((path) => typing.start(`zkd lock hold ${path}`));
  await Promise.all([reaches(1, '/locks/deploy'), reaches(1, '/locks/backup')]);
  const [inScript = '', forScript = ''] = examplesOf('lock:hold');
  const script = await typing.type(`set -e; export ZKD_LOCK_WAIT=1s; ${inScript}; echo unprotected`);
  expect(script.exitCode, script.output).toBe(1);
  expect(script.output).not.toContain('unprotected');
  for (const example of [forScript, examplesOf('lock:run')[1] ?? ''])
    expect(await typing.type(example)).toMatchObject({ exitCode: 7 });
  for (const running of holders) running.kill('SIGINT');
  await Promise.all(holders.map(({ end }) => end));
});

it('the example of --check succeeds for a lock without a znode', async () => {
  const example = examplesOf('lock:inspect').find((line) => line.includes('--check')) ?? '';
  expect(await typing.type(example.replace('migrate', 'unused'))).toMatchObject({ exitCode: 0 });
});

it('the examples of leader:run work', async () => {
  const [command = '', led = '', hooks = '', ...others] = examplesOf('leader:run');
  expect(others).toEqual([]);
  await interrupt(command, /^schedule$/m);
  const running = typing.start(here(led));
  const isRunning = async () => (await ensembles.engine.findContainer(container))?.state;
  await expect.poll(isRunning, { timeout: 60_000 }).toBe('running');
  running.kill('SIGINT');
  // This is the exit code of the container, which SIGTERM has stopped.
  expect((await running.end).exitCode).toBe(143);
  await interrupt(hooks, /announce up\n[^]*serve\n/);
});

it.each(['lock:inspect', 'lock:ls', 'session:ls', 'session:inspect'])(
  'the examples of %s work while a container holds the lock',
  async (id) => {
    await holdInContainer();
    const answers = await typeAll(id);
    if (id.startsWith('lock:')) expect(answers.join()).toContain('/locks/migrate');
    if (id === 'lock:inspect') expect(answers[1]).toBe(holder.name);
  },
);

it('the examples of lock:watch work while a container holds the lock', async () => {
  await holdInContainer();
  await Promise.all(examplesOf('lock:watch').map((example) => interrupt(example, /\n/)));
});

it('the examples of lock:graph work while a contender waits', async () => {
  await holdInContainer();
  const waiter = typing.start('zkd lock run /locks/migrate -- true');
  await reaches(2, '/locks/migrate');
  const [output] = await typeAll('lock:graph');
  expect(output).toContain('/locks/migrate');
  expect(await readFile(join(typing.folder, 'locks.svg'), 'utf8')).toContain('/locks/migrate');
  waiter.kill('SIGINT');
  expect((await waiter.end).exitCode).toBe(130);
});

it('the examples of lock:break work after the container was killed', async () => {
  await holdInContainer();
  await docker('kill', holder.name);
  expect((await typeAll('lock:break')).join('\n')).toMatch(/^Released .*\n[^]*Nobody holds "\/locks\/migrate"/);
});

it.each(['leader:inspect', 'leader:ls', 'leader:resign'])(
  'the examples of %s work while there is a leader',
  async (id) => {
    await lead();
    expect((await typeAll(id)).every((answer) => answer !== '')).toBe(true);
  },
);

it('the examples of leader:watch work while there is a leader', async () => {
  await lead();
  await Promise.all(examplesOf('leader:watch').map((example) => interrupt(example, /\n/)));
});

let isHeld = false;
async function holdInContainer(): Promise<void> {
  if (isHeld) return;
  isHeld = true;
  void holder.zkd('lock', 'run', '/locks/migrate', '--connect', cluster.internalConnect, '--', 'sleep', '600');
  await reaches(1, '/locks/migrate');
}

const leaders: Running[] = [];
/** Starts one candidate for one election, and two candidates for another. */
async function lead(): Promise<void> {
  if (leaders.length > 0) return;
  const paths = ['/leaders/scheduler', '/leaders/cron', '/leaders/cron'];
  leaders.push(...paths.map((path) => typing.start(`zkd leader run ${path} -- sleep 600`)));
  ensembles.defer(async () => {
    for (const leader of leaders) leader.kill('SIGTERM');
    await Promise.all(leaders.map(({ end }) => end));
  });
  await Promise.all([reaches(1, '/leaders/scheduler'), reaches(2, '/leaders/cron')]);
}
