/** Tables and reports fit a narrow terminal, and keep all their columns in a pipe. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FakeHaproxy } from '../fakes/fake-haproxy.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { logOf, snapshotOf, stepsOf, writeFolder } from '../support/data-files.js';
import type { RunOptions, RunResult } from '../support/run-command.js';
import { rowsOnScreen } from '../support/screen.js';
import { createLockWorld, enqueue, type LockWorld } from '../support/worlds/lock-world.js';

useFakeHostPorts();

let world: LockWorld;
let folder: string;

function run(line: string, options: RunOptions = {}): Promise<RunResult> {
  const [id = '', ...argv] = line.replace('FOLDER', folder).split(' ');
  return world.run(id, argv, options);
}

const onTerminal = (columns: number): RunOptions => ({ tty: true, columns, env: { NO_COLOR: '1' } });
const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? [];
const titlesOf = (table: string): string[] => /^[A-Z]+ {2}.*/m.exec(table)?.[0].split(/ {2,}/) ?? [];

beforeAll(async () => {
  world = await createLockWorld();
  const client = await world.client('billing-worker-1');
  for (const path of ['/locks/nightly-database-backup', '/leaders/billing-scheduler']) world.znodes.put(path, {});
  await enqueue(client, '/locks/nightly-database-backup');
  await enqueue(client, '/leaders/billing-scheduler', 'latch-');
  world.znodes.put('/config/shop/db.url', { data: 'x' });
  new FakeHaproxy(world.engine);
  world.engine.addImage('haproxy:2.6', {});
  for (const line of [
    'containers:register billing-worker-1 --service billing --port 80 --id worker-1 --persistent',
    'config:sync shop --target billing-worker-1:/application.env',
    'lb:up invoices --cluster zk --publish 127.0.0.1:8080',
  ]) {
    const { exitCode, stderr } = await run(line);
    expect(exitCode, stderr).toBe(0);
  }
  folder = await mkdtemp(join(tmpdir(), 'zkd-narrow-'));
  const log = logOf(1n, [stepsOf(1n).create('/app/a-long-name-of-a-znode', 'data')]);
  await writeFolder(folder, { 'snapshot.0': snapshotOf('data'), 'log.1': log });
});
afterAll(() => rm(folder, { recursive: true }));

/** Each table, with its columns in a pipe and those that it drops at 60 columns. */
const TABLES: readonly [line: string, all: string, dropped: string][] = [
  ['cluster:status', 'ID,ROLE,STATE,MODE,VERSION,ZXID,LAG,CONNS,LATENCY,ADDRESS', 'ROLE,VERSION,CONNS,LATENCY'],
  ['cluster:ps', 'ID,CONTAINER,ROLE,STATE,RESTARTS,ADDRESS,UPTIME', 'ROLE'],
  ['cluster:ls', 'NAME,STATE,SIZE,RUNNING,IMAGE,CONNECT,AGE', 'SIZE,RUNNING,IMAGE,AGE'],
  ['lock:ls', 'PATH,RECIPE,STATE,HOLDER,AGE,WAITING,NOTE', 'RECIPE,STATE,AGE'],
  ['leader:ls', 'PATH,RECIPE,LEADER,AGE,CANDIDATES,NOTE', 'RECIPE,AGE'],
  ['session:ls', 'SESSION,ADDRESS,MEMBER,TIMEOUT,EPHEMERALS,OWNER,NOTE', 'ADDRESS,TIMEOUT,EPHEMERALS'],
  ['znode:ls /locks --long', 'KIND,SIZE,CHILDREN,VERSION,MODIFIED,OWNER,NAME', 'MODIFIED,OWNER'],
  ['containers:ls', 'SERVICE,ID,ADDRESS,CONTAINER,IMAGE,STATE,HEALTH,AGE,NOTE', 'IMAGE,HEALTH,AGE'],
  ['lb:ls', 'NAME,SERVICE,PUBLISHED,MODE,SERVERS UP,STATE,REGISTRY,CONNS,NOTE', 'SERVICE,MODE,REGISTRY'],
  ['config:status', 'CONTAINER,PATH,IN SYNC,WANTED,APPLIED,AGE,NOTE', 'WANTED,APPLIED'],
];

describe.each(TABLES)('the table of %s', (line, all, dropped) => {
  it.each([80, 60])('fits %i columns', async (columns) => {
    const { stdout } = await run(line, onTerminal(columns));
    const lines = stdout.trimEnd().split('\n');
    expect(lines.length).toBeGreaterThan(1);
    expect(lines.filter((one) => one.length > columns)).toEqual([]);
  });

  it('drops its least important columns', async () => {
    const titles = titlesOf((await run(line, onTerminal(60))).stdout);
    const missing = all.split(',').filter((title) => title !== 'NOTE' && !titles.includes(title));
    expect(missing.join()).toBe(dropped);
  });

  it('has all columns in a pipe, and on a terminal that reports no size', async () => {
    for (const options of [{ columns: 60 }, onTerminal(0)]) {
      const { stdout, stderr } = await run(line, options);
      expect(titlesOf(stdout).join()).toBe(all);
      expect(stderr).not.toContain('-o wide');
    }
  });
});

describe('a list on a narrow terminal', () => {
  it('names the dropped columns on stderr, and -o wide shows them', async () => {
    expect((await run('cluster:ps', onTerminal(60))).stderr).toBe('Use -o wide to also see ROLE.\n');
    const wide = await run('cluster:ps -o wide', onTerminal(120));
    expect(titlesOf(wide.stdout)).toContain('ROLE');
    expect(wide.stderr).toBe('');
  });

  it('shows one block for each row if -o wide does not fit', async () => {
    const { stdout, stderr } = await run('cluster:ps -o wide', onTerminal(80));
    const blocks = stdout.trimEnd().split('\n\n');
    expect(blocks).toHaveLength(3);
    expect(blocks[1]?.split('\n')).toEqual([
      'ID            2',
      'CONTAINER     zkd-zk-2',
      'ROLE          participant',
      'STATE         running',
      'RESTARTS      0',
      'ADDRESS       127.0.0.1:2182',
      'INTERNAL      zkd-zk-2:2182',
      expect.stringMatching(/^CONTAINER ID {2}\w{12}$/),
      expect.stringMatching(/^UPTIME {8}\d+s$/),
    ]);
    expect(stderr).toBe('');
  });

  it('shows blocks without -o wide if even the required columns would be folded', async () => {
    const { stdout, stderr } = await run('lock:ls', onTerminal(44));
    expect(stdout).toMatch(/^PATH +\/locks\/nightly-database-backup\nRECIPE [^]*\nWAITING +0\n$/);
    expect(stderr).toBe('');
  });

  it('shows no block for an empty list', async () => {
    expect((await run('lock:ls /config -o wide', onTerminal(40))).stdout).toBe('');
  });

  it('shows a note below its row', async () => {
    const { stdout } = await run('lb:ls', onTerminal(80));
    expect(stdout).toMatch(/^zkd-lb-invoices .*\n {2}no server is registered\n$/m);
  });
});

it.each([
  'doctor',
  'znode:history /app --recursive --from-dir FOLDER',
  'lock:inspect /locks/nightly-database-backup',
  'lock:ls -o wide',
  'cluster:status',
  'cluster:up --size 0',
])('%s breaks no word at the edge of the terminal', async (line) => {
  for (const columns of [80, 60, 52]) {
    const { stdout, stderr } = await run(line, onTerminal(columns));
    const text = stdout + stderr;
    expect(text).not.toBe('');
    expect(rowsOnScreen(text, columns).flatMap(wordsOf)).toEqual(wordsOf(text));
  }
});

it('data is never wrapped', async () => {
  const value = 'some words '.repeat(10).trim();
  world.znodes.put('/config/shop/text', { data: value });
  for (const line of ['config:get shop/text', 'znode:get /config/shop/text'])
    expect((await run(line, onTerminal(40))).stdout).toContain(value);
});
