/** An ensemble on fakes with something for every changing command to change, and a record of each mutating call. */
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { AttachedExecOptions, ContainerSpec, ExecOptions } from '../../../src/engine/index.js';
import type { FakeEngine } from '../../fakes/fake-engine.js';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { isServerShell } from '../../fakes/fake-shell.js';
import { interceptEngine, isListing, isReadOnlyCall } from '../../fakes/intercepted-engine.js';
import { logOf, snapshotOf, stepsOf, writeFolder } from '../data-files.js';
import { runCommand, type RunOptions, type RunResult } from '../run-command.js';
import { createBackupWorld, type BackupWorld } from './backup-world.js';
import { enqueue } from './lock-world.js';

const WRITING_REQUESTS = ['create', 'createWithStat', 'set', 'delete', 'setAcl', 'transact'];
/** The programs that only read. The last one is zkd's program in a balancer, in the mode that prints its state. */
const READING_PROGRAMS = /^(head |sh -c stat |perl -e .* look$)/s;
const DECLARED_OWNER = '{"zkd":{"host":"ci","pid":7,"container":null,"job":null}}';

export interface ChangeRun extends RunResult {
  /** The calls that change the engine or ZooKeeper, and the local files that have changed. */
  readonly mutations: readonly string[];
}

export interface ChangeWorld extends BackupWorld {
  readonly znodes: FakeZooKeeper;
  /** Runs a command on ensemble `zk`. Arguments are separated by spaces, and `~` is the folder of the test. */
  readonly run: (id: string, line: string, options?: RunOptions) => Promise<ChangeRun>;
  /** Works like `run`, for a step that has to succeed. */
  readonly prepare: (id: string, line: string) => Promise<void>;
}

/** Fake host ports have to be in use. */
export async function createChangeWorld(): Promise<ChangeWorld> {
  const base = await createBackupWorld();
  const znodes = new FakeZooKeeper();
  base.zooKeeper.znodes = znodes;
  new FakeHaproxy(base.engine);
  for (const image of ['haproxy:2.6', 'web:1', 'web:2']) base.engine.addImage(image, {});
  await fillTree(znodes);
  const folder = await createFiles();

  const run: ChangeWorld['run'] = async (id, line, options = {}) => {
    const calls: string[] = [];
    const engine = interceptEngine(base.engine, ({ method, args }) => {
      if (isMutation(base.engine, method, args)) calls.push(`${method} ${JSON.stringify(args).slice(0, 150)}`);
    });
    const argv = line.replaceAll('~', folder).split(' ').filter(Boolean);
    const firstRequest = znodes.requests.length;
    const filesBefore = await listFiles(folder);
    const env = { ZKD_CLUSTER: 'zk', XDG_CONFIG_HOME: folder, ...options.env };
    const result = await runCommand(id, argv, { engine, zooKeeper: base.zooKeeper, znodes }, { ...options, env });
    const requests = znodes.requests.slice(firstRequest).filter(({ method }) => WRITING_REQUESTS.includes(method));
    const filesAfter = await listFiles(folder);
    const files = [...filesBefore, ...filesAfter].filter(
      (one) => filesBefore.includes(one) !== filesAfter.includes(one),
    );
    return { ...result, mutations: [...calls, ...requests.map(({ method, path }) => `${method} ${path}`), ...files] };
  };
  const prepare: ChangeWorld['prepare'] = async (id, line) => {
    const { exitCode, stderr } = await run(id, line);
    expect(exitCode, `${id}: ${stderr}`).toBe(0);
  };
  return { ...base, znodes, run, prepare };
}

/** A temporary server that only loads a backup, and is removed again, does not count as a change. */
function isMutation(engine: FakeEngine, method: string, [subject, options]: readonly unknown[]): boolean {
  if (isReadOnlyCall(method) || method === 'hasFile' || isListing(method, [subject, options])) return false;
  if (method === 'exec' && READING_PROGRAMS.test((options as ExecOptions).command.join(' '))) return false;
  if (method === 'attachExec' && isServerShell(options as AttachedExecOptions)) return false;
  if (method === 'createContainer') return !(subject as ContainerSpec).name.includes('-backup-');
  const isOnContainer = typeof subject === 'string' && /^[0-9a-f]{64}$/.test(subject) && !method.includes('Network');
  return !isOnContainer || !engine.container(subject).name.includes('-backup-');
}

export async function fillTree(znodes: FakeZooKeeper, cluster = 'zk'): Promise<void> {
  const members = [1, 2, 3].map((id) => `server.${id}=zkd-${cluster}-${id}:2888:3888:participant`);
  znodes.put('/zookeeper/config', { data: members.join('\n') });
  znodes.put('/app/config', { data: 'blue' });
  znodes.put('/config/shop/url', { data: 'old' });
  znodes.putAll(['/locks/job', '/leaders/cron']);
  const client = await openFakeSession(znodes);
  await enqueue(client, '/locks/job', 'lock-', DECLARED_OWNER);
  await enqueue(client, '/leaders/cron', 'latch-', DECLARED_OWNER);
}

export async function createFiles(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-changes-'));
  // `cluster restore --replace` saves the old data in the working directory.
  const previous = process.cwd();
  process.chdir(folder);
  onTestFinished(async () => {
    process.chdir(previous);
    await rm(folder, { recursive: true });
  });
  const history = logOf(1n, [stepsOf(1n).create('/old', 'data')]);
  await writeFolder(join(folder, 'data'), { 'snapshot.0': snapshotOf('tree'), 'log.1': history });
  await writeFile(join(folder, 'keys.yaml'), 'shop:\n  url: new\n');
  await writeFile(join(folder, 'template'), 'url={{get "shop/url"}}\n');
  return folder;
}

/** Returns the name, size and time of each file. */
async function listFiles(folder: string): Promise<string[]> {
  const names = await readdir(folder, { recursive: true });
  return Promise.all(
    names.map(async (name) => {
      const { size, mtimeMs } = await stat(join(folder, name));
      return `file ${name} ${size} ${mtimeMs}`;
    }),
  );
}
