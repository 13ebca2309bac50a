/** A lost lock ends the command's children on a system that has no /proc and hides environments, as macOS does. */
// @module-tag script
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { waitUntil } from '../../../src/runtime/async/retry-until.js';
import { isAlive } from '../../../src/runtime/process/process-exit.js';
import { signalCommand } from '../../../src/runtime/process/process-group.js';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';
import { parseConnectString } from '../../../src/zookeeper/index.js';
import { openServerProxy } from '../../integration/zookeeper/proxy.js';
import { LIKE_MACOS } from '../../support/machines/like-macos.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { expectNoOverlap, makeTermLog } from '../../support/term-log.js';
import { resultOf, startZkd, zkd } from '../../support/zkd.js';

const RUN = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));
const ensembles = useEnsembles();
let connect: string;
beforeAll(async () => {
  ({ connect } = (await ensembles.share()).cluster);
});

type Variables = Readonly<Record<string, string>>;
const variables = (more: Variables = {}): Variables => ({ ...LIKE_MACOS, ZKD_CONNECT: connect, ...more });

/** Polls until the check passes. Unlike `expect.poll`, this works in concurrent tests. */
async function waitFor(check: () => boolean): Promise<void> {
  await waitUntil(check, { timeoutMs: 30_000, intervalMs: 20 });
}

/**
 * Runs zkd in a terminal whose shell stays open afterwards, because a closing terminal would end the processes.
 * `wrap` returns the shell line around the zkd command.
 */
function startInTerminal(args: readonly string[], more: Variables = {}, wrap = (command: string) => command) {
  const assignments = Object.entries(variables(more)).map(([name, value]) => `${name}=${value}`);
  const command = ['env', ...assignments, process.execPath, RUN, ...args].map(asShellWord).join(' ');
  const line = `${wrap(command)}; echo "exit code $?."; read line`;
  const terminal = execa('script', ['-qec', line, '/dev/null'], { reject: false, env: { SHELL: '/bin/sh' } });
  let screen = '';
  terminal.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
  ensembles.defer(async () => {
    // This closes the terminal, which also ends a zkd that still runs.
    terminal.kill('SIGKILL');
    await terminal;
  });
  /** Waits for a match on the screen, and returns the number in its first group. */
  const readNumber = async (pattern: RegExp): Promise<number> => {
    await waitFor(() => pattern.test(screen));
    expect(screen).toMatch(pattern);
    return Number(pattern.exec(screen)?.[1]);
  };
  const readPid = async (name: string): Promise<number> => {
    const pid = await readNumber(new RegExp(`${name} is (\\d+)\\.`));
    ensembles.defer(async () => void signalCommand({ pid, hasOwnGroup: false }, 'SIGKILL'));
    return pid;
  };
  /** Returns the pid of zkd once it forwards signals. By then it has sent its command's pid to the watchdog. */
  const readGuardedZkd = async (): Promise<number> => {
    const pid = await readPid('zkd');
    process.kill(pid, 'SIGUSR2');
    await waitFor(() => screen.includes('passed on'));
    expect(screen).toContain('passed on');
    return pid;
  };
  return { screen: () => screen, readPid, readGuardedZkd, exitCode: () => readNumber(/exit code (\d+)\./) };
}

/** Returns the arguments for a script that exits at SIGTERM, and thereby detaches its worker. */
const job = (worker = '/bin/sleep 600'): string[] => [
  '--',
  '/bin/bash',
  '-c',
  [
    `trap 'echo passed on' USR2;`,
    `(${worker}) &`,
    'echo "zkd is $PPID. worker is $!. node is $ZKD_LOCK_NODE.";',
    'until wait; do :; done',
  ].join(' '),
];

/** Gives zkd a process group of its own, as an interactive shell does. */
const asJob = (command: string): string => `set -m; ${command}`;

/** A script whose worker has no parent by the time of any listing, and survives the SIGHUP at the end of a job. */
const DETACHING_JOB = [
  '--',
  '/bin/bash',
  '-c',
  [
    `trap 'echo passed on' USR2;`,
    `(trap '' HUP; /bin/sleep 600 >/dev/null & echo "worker is $!.");`,
    '/bin/sleep 600 &',
    'echo "zkd is $PPID. node is $ZKD_LOCK_NODE.";',
    'until wait; do :; done',
  ].join(' '),
];

async function removeLockNode(screen: string): Promise<void> {
  await succeed(['znode', 'rm', /node is (\S+)\./.exec(screen)?.[1] ?? ''], { env: { ZKD_CONNECT: connect } });
}

async function expectEnd(pid: number): Promise<void> {
  await waitFor(() => !isAlive(pid));
  expect(isAlive(pid)).toBe(false);
}

/** Interrupts the holder in the given way, and checks that its worker has ended before the next holder starts. */
async function expectHandover(topic: 'lock' | 'leader', fault: 'frozen' | 'SIGKILL' | 'SIGSTOP'): Promise<void> {
  const log = await makeTermLog(ensembles);
  const proxy = await openServerProxy(parseConnectString(connect).servers);
  ensembles.defer(() => proxy.close());
  const command = [topic, 'run', `/no-proc/${topic}-${fault}`, ...(topic === 'leader' ? ['--once'] : [])];
  const terminal = startInTerminal([...command, '--session-timeout', '6s', ...job(log.beat('old'))], {
    ZKD_CONNECT: `${proxy.address.host}:${proxy.address.port}`,
  });
  const worker = await terminal.readPid('worker');
  const holder = await terminal.readGuardedZkd();
  await log.begins('old');
  if (fault === 'frozen') proxy.become('frozen');
  else process.kill(holder, fault);
  const next = await zkd([...command, '--', 'bash', '-c', log.beat('next', 100)], { env: { ZKD_CONNECT: connect } });
  expect(next.exitCode).toBe(0);
  expect(isAlive(worker)).toBe(false);
  expectNoOverlap(await log.terms());
  if (fault === 'SIGSTOP') process.kill(holder, 'SIGCONT');
  expect(await terminal.exitCode()).toBe(fault === 'SIGKILL' ? 137 : 8);
}

describe.concurrent('without /proc, the worker of a script in a terminal is killed', () => {
  it('before the next holder starts, if lock run loses its connection', () => expectHandover('lock', 'frozen'));

  it('by the watchdog after SIGKILL to zkd', async () => {
    const terminal = startInTerminal(['lock', 'run', '/no-proc/killed', '--grace', '1s', ...job()]);
    const worker = await terminal.readPid('worker');
    process.kill(await terminal.readGuardedZkd(), 'SIGKILL');
    await expectEnd(worker);
  });

  it('if leader run loses its znode', async () => {
    const terminal = startInTerminal(['leader', 'run', '/no-proc/leader', '--once', ...job()]);
    const worker = await terminal.readPid('worker');
    await removeLockNode(terminal.screen());
    expect(await terminal.exitCode()).toBe(8);
    await expectEnd(worker);
  });

  itInSoak('before the next leader starts, if the connection is lost', () => expectHandover('leader', 'frozen'));
  itInSoak('before the next holder starts, if zkd is killed', () => expectHandover('lock', 'SIGKILL'));
  itInSoak('before the next leader starts, if zkd is killed', () => expectHandover('leader', 'SIGKILL'));
  itInSoak('before the next holder starts, if zkd is stopped', () => expectHandover('lock', 'SIGSTOP'));
});

describe.concurrent('without /proc, a worker that detaches at once in a terminal', () => {
  it('is killed if zkd is alone in its job', async () => {
    const terminal = startInTerminal(['lock', 'run', '/no-proc/orphan', ...DETACHING_JOB], {}, asJob);
    const worker = await terminal.readPid('worker');
    await terminal.readGuardedZkd();
    await removeLockNode(terminal.screen());
    expect(await terminal.exitCode()).toBe(8);
    await expectEnd(worker);
    expect(terminal.screen()).toContain('the command was stopped: ');
  });

  it('is killed by the watchdog after SIGKILL to zkd', async () => {
    const terminal = startInTerminal(['lock', 'run', '/no-proc/orphan-killed', ...DETACHING_JOB], {}, asJob);
    const worker = await terminal.readPid('worker');
    process.kill(await terminal.readGuardedZkd(), 'SIGKILL');
    await expectEnd(worker);
  });

  it.each([
    ['script', (command: string) => command],
    ['pipeline', (command: string) => asJob(`${command} | cat`)],
  ])('is spared and named in the error if zkd runs in a %s', async (name, wrap) => {
    const terminal = startInTerminal(['lock', 'run', `/no-proc/orphan-${name}`, ...DETACHING_JOB], {}, wrap);
    const worker = await terminal.readPid('worker');
    await terminal.readGuardedZkd();
    await removeLockNode(terminal.screen());
    await terminal.exitCode();
    expect(terminal.screen()).toContain(
      `may still be running (zkd cannot tell whether process ${worker} is one of them)`,
    );
    expect(isAlive(worker)).toBe(true);
  });
});

describe.concurrent('without /proc', () => {
  it('the watchdog kills what --on-elected has left running', async () => {
    const onElected = '/bin/sleep 600 >/dev/null 2>&1 & echo $!';
    const script = "trap 'echo passed on' USR2; echo started; while :; do /bin/sleep 1; done";
    const args = ['leader', 'run', '/no-proc/elected', '--grace', '1s', '--on-elected', onElected];
    const leader = startZkd([...args, '--', '/bin/sh', '-c', script], { env: variables() });
    let output = '';
    leader.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await waitFor(() => output.includes('started'));
    leader.kill('SIGUSR2');
    await waitFor(() => output.includes('passed on'));
    expect(output).toMatch(/^\d+\nstarted\npassed on/);
    leader.kill('SIGKILL');
    await expectEnd(Number.parseInt(output));
    // This also waits for the end of the command, which has the same stdout.
    expect(resultOf(await leader).stderr).toContain('Processes that --on-elected started are still running');
  });

  it('and without ps, lock run refuses in a terminal, and warns elsewhere', async () => {
    const args = ['lock', 'run', '/no-proc/no-ps', '--', '/bin/echo', 'has run'];
    const terminal = startInTerminal(args, { TEST_PS: 'no-such-ps' });
    expect(await terminal.exitCode()).toBe(12);
    expect(terminal.screen()).toContain('ps is not installed');
    expect(terminal.screen()).not.toContain('has run');
    const { exitCode, stdout, stderr } = await zkd(args, { env: variables({ TEST_PS: 'no-such-ps' }) });
    expect([exitCode, stdout]).toEqual([0, 'has run']);
    expect(stderr).toContain("it can stop only the command's process group");
  });

  it('a leader whose ps fails later does not claim that all processes have ended, and runs no second term', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-ps-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
    const ps = join(folder, 'ps');
    await writeFile(ps, '#!/bin/sh\n[ ! -e "$0.broken" ] && exec ps "$@"\n', { mode: 0o755 });
    const terminal = startInTerminal(['leader', 'run', '/no-proc/broken-ps', ...job()], { TEST_PS: ps });
    await terminal.readPid('worker');
    await writeFile(`${ps}.broken`, '');
    await removeLockNode(terminal.screen());
    expect(await terminal.exitCode()).toBe(8);
    expect(terminal.screen()).toContain('processes that it started may still be running (ps exited with code 1)');
  });
});

describe.concurrent('a background process keeps the lock until zkd gets a signal', () => {
  it.each([
    ['which stops it in the group of the command', 'own', (command: string) => `${command} </dev/null`, false],
    ['which stops it in a group that zkd leads', 'led', (command: string) => `set -m; ${command}`, false],
    ['which leaves it alone in the group of a script', 'shared', (command: string) => command, true],
  ])('%s', async (_, name, wrap, survives) => {
    const path = `/background-${name}`;
    const script = '/bin/sleep 600 & echo "worker is $!."; echo "zkd is $PPID."; exit 3';
    const terminal = startInTerminal(['lock', 'run', path, '--', '/bin/sh', '-c', script], {}, wrap);
    const worker = await terminal.readPid('worker');
    const pid = await terminal.readPid('zkd');
    await waitFor(() => terminal.screen().includes('The command has exited'));
    expect((await zkd(['lock', 'inspect', path, '--check', '--connect', connect])).exitCode).toBe(10);
    process.kill(pid, 'SIGTERM');
    expect(await terminal.exitCode()).toBe(3);
    expect(isAlive(worker)).toBe(survives);
    expect(terminal.screen().includes('still running without the lock')).toBe(survives);
  });
});
