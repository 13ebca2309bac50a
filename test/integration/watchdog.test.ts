// @module-tag linux
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { isAlive } from '../../src/runtime/process/process-exit.js';
import { TERMINATING_SIGNALS } from '../../src/runtime/process/listen-to-signals.js';
import { currentTimestamp } from '../../src/runtime/timestamp.js';
import { ProcessTree } from '../../src/runtime/process/process-tree.js';
import type { WatchdogMessage, WatchdogReport } from '../../src/runtime/watchdog/watchdog-messages.js';
import { LIKE_MACOS } from '../support/machines/like-macos.js';

const PROGRAM = fileURLToPath(new URL('../../dist/helpers/watchdog.js', import.meta.url));
const LONG = { validMs: 60_000, graceMs: 300 };
/** Enough time for a shell on a busy machine to exit by itself. */
const GRACE_MS = 4000;

const started: ChildProcess[] = [];
afterEach(() => {
  for (const child of started.splice(0)) child.kill('SIGKILL');
});

/** Starts a watchdog to which the test sends messages directly. */
function watchdog(env: NodeJS.ProcessEnv = process.env) {
  const child = spawn(process.execPath, [PROGRAM], { stdio: ['pipe', 'pipe', 'inherit'], detached: true, env });
  started.push(child);
  const reports: string[] = [];
  const reportedPids = new Set<number>();
  createInterface({ input: child.stdout }).on('line', (line) => {
    const report = JSON.parse(line) as WatchdogReport;
    if (report.kind === 'ending') reports.push(report.kind);
    if (report.kind !== 'findings') return;
    const { members, uncertainty } = report.findings;
    for (const { pid } of members) reportedPids.add(pid);
    if (uncertainty !== null) reports.push(uncertainty);
  });
  return {
    child,
    reports,
    reportedPids,
    send: (...messages: readonly WatchdogMessage[]) =>
      void child.stdin.write(messages.map((message) => `${JSON.stringify(message)}\n`).join('')),
  };
}

/** Starts a shell in its own process tree, and waits for its first output. */
async function guarded(script: string) {
  const mark = randomUUID();
  const child = spawn('sh', ['-c', script], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
    env: new ProcessTree(mark).withMark(process.env),
  });
  started.push(child);
  const [output] = (await once(child.stdout, 'data')) as [Buffer];
  const end = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const target = { kind: 'process', hasOwnGroup: true, mark } as const;
  return { pid: child.pid ?? 0, mark, end, target, output: output.toString() };
}

const markedProcesses = (mark: string): number[] => new ProcessTree(mark).list().map(({ pid }) => pid);

const STUBBORN = "trap '' TERM; echo on; while :; do sleep 0.05; done";
const POLITE = "trap 'exit 9' TERM; echo on; while :; do sleep 0.05; done";

/** Whether the process has installed its last signal handler, according to proc(5). */
function catchesAll(pid: number): boolean {
  const caught = /^SigCgt:\s*([0-9a-f]+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? '0';
  return (
    (BigInt(`0x${caught}`) & (1n << BigInt(constants.signals[TERMINATING_SIGNALS.at(-1) ?? 'SIGTERM'] - 1))) !== 0n
  );
}

describe('the watchdog', () => {
  it('asks a command to exit one grace period before the deadline, and kills it at the deadline', async () => {
    const [polite, stubborn] = await Promise.all([guarded(POLITE), guarded(STUBBORN)]);
    const end = async (command: typeof polite, leftMs: number): Promise<readonly [unknown, string | undefined]> => {
      const { send, reports } = watchdog();
      const proof = currentTimestamp();
      const rules = { validMs: 500 + GRACE_MS, graceMs: GRACE_MS };
      send({ kind: 'guard', target: command.target, rules, proof }, { kind: 'started', pid: command.pid });
      const exit = await command.end;
      expect(currentTimestamp().monotonicMs - proof.monotonicMs).toBeGreaterThanOrEqual(leftMs);
      return [exit, reports[0]];
    };
    expect(await Promise.all([end(polite, 500), end(stubborn, 500 + GRACE_MS)])).toEqual([
      [[9, null], 'ending'],
      [[null, 'SIGKILL'], 'ending'],
    ]);
  });

  it('lets the command run while proofs arrive, and leaves it alone after the work is over', async () => {
    const command = await guarded(STUBBORN);
    const { send, reports, child } = watchdog();
    const rules = { validMs: 60_000, graceMs: 100 };
    const first = currentTimestamp();
    // With this proof alone, the command would be asked to exit in 400 ms.
    const proof = { monotonicMs: first.monotonicMs - 59_500, wallMs: first.wallMs - 59_500 };
    send(
      { kind: 'guard', target: command.target, rules, proof },
      { kind: 'started', pid: command.pid },
      { kind: 'proof', proof: first, rules },
    );
    await new Promise((resolve) => setTimeout(resolve, 1000));
    expect(reports).toEqual([]);
    send({ kind: 'over' });
    child.stdin.end();
    expect(await once(child, 'exit')).toEqual([0, null]);
    // The tree may also contain a process that the shell has just started.
    expect([reports, markedProcesses(command.mark).includes(command.pid)]).toEqual([[], true]);
  });

  it('uses the newest proof, even if it reads the earlier ones late', async () => {
    const command = await guarded(POLITE);
    const { send } = watchdog();
    const newest = currentTimestamp();
    const before = { monotonicMs: newest.monotonicMs - 60_000, wallMs: newest.wallMs - 60_000 };
    const rules = { validMs: 1000 + GRACE_MS, graceMs: GRACE_MS };
    send({ kind: 'guard', target: command.target, rules, proof: before }, { kind: 'started', pid: command.pid });
    send({ kind: 'proof', proof: newest, rules });
    expect(await command.end).toEqual([9, null]);
    expect(currentTimestamp().monotonicMs - newest.monotonicMs).toBeGreaterThanOrEqual(1000);
  });

  it('uses the rules of the newest proof', async () => {
    const command = await guarded(POLITE);
    const { send } = watchdog();
    const proof = currentTimestamp();
    send({ kind: 'guard', target: command.target, rules: LONG, proof }, { kind: 'started', pid: command.pid });
    send({ kind: 'proof', proof, rules: { validMs: GRACE_MS, graceMs: GRACE_MS } });
    expect(await command.end).toEqual([9, null]);
  });

  it('kills the command and its detached processes if zkd exits without a message', async () => {
    const command = await guarded(`setsid sleep 60 & ${STUBBORN}`);
    const { send, child } = watchdog();
    send(
      { kind: 'guard', target: command.target, rules: LONG, proof: currentTimestamp() },
      { kind: 'started', pid: command.pid },
    );
    expect(markedProcesses(command.mark).length).toBeGreaterThanOrEqual(2);
    child.stdin.end();
    expect(await command.end).toEqual([null, 'SIGKILL']);
    await once(child, 'exit');
    await expect.poll(() => markedProcesses(command.mark)).toEqual([]);
  });

  it('kills a process whose parent has ended earlier, on a system that hides its mark', async () => {
    const command = await guarded(`sh -c 'sleep 60 & echo $$ $!; wait' & ${STUBBORN.replace('echo on; ', '')}`);
    const [parent = NaN, orphan = NaN] = command.output.split(' ').map(Number);
    const { send, child, reportedPids } = watchdog(LIKE_MACOS);
    send(
      { kind: 'guard', target: { ...command.target, hasOwnGroup: false }, rules: LONG, proof: currentTimestamp() },
      { kind: 'started', pid: command.pid },
    );
    await expect.poll(() => reportedPids.has(orphan)).toBe(true);
    process.kill(parent, 'SIGKILL');
    await expect.poll(() => isAlive(parent)).toBe(false);
    child.stdin.end();
    await expect.poll(() => isAlive(orphan)).toBe(false);
  });

  it.each([0, GRACE_MS])(
    'reports that ps has failed when it stops a command with a grace period of %i ms',
    async (graceMs) => {
      const command = await guarded(POLITE);
      const { send, reports } = watchdog({ ...LIKE_MACOS, TEST_PS: 'false' });
      send(
        { kind: 'guard', target: command.target, rules: LONG, proof: currentTimestamp() },
        { kind: 'started', pid: command.pid },
        { kind: 'end', graceMs },
      );
      await command.end;
      await expect.poll(() => reports).toContain('ps exited with code 1');
    },
  );

  it('ignores the terminating signals of a terminal', async () => {
    const command = await guarded(POLITE);
    const { send, child } = watchdog();
    send(
      { kind: 'guard', target: command.target, rules: { ...LONG, graceMs: GRACE_MS }, proof: currentTimestamp() },
      { kind: 'started', pid: command.pid },
    );
    await expect.poll(() => catchesAll(child.pid ?? 0)).toBe(true);
    for (const signal of TERMINATING_SIGNALS) child.kill(signal);
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(child.exitCode ?? child.signalCode).toBeNull();
    child.stdin.end();
    expect(await command.end).toEqual([9, null]);
  });
});
