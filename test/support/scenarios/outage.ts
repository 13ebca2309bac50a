/** Writes and runs runbooks as an operator does, and keeps a ledger of the writes that they must not lose. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { resultOf, startZkd, type ZkdResult } from '../zkd.js';
import { Lock } from './drill-lock.js';

/** Running a runbook for three servers several times takes minutes while other test files share the CPUs. */
export const REPEATED_RUNBOOK = { timeout: 400_000 };

const RUN = join(import.meta.dirname, '../../../bin/run.js');

/** The output at which a runbook has finished a step. The fifth is in the middle of the installation. */
export const KILL_POINTS = ['== 2.', '== 3.', '== 4.', '== 5.', 'Installed ', '== 6.'];

/** Returns shell code that overwrites the headers of the logs, so that their server crashes at its next start. */
export const damageLogsIn = (folder: string): string =>
  `for log in ${folder}/version-2/log.*; do dd if=/dev/zero of=$log bs=16 count=1 conv=notrunc; done`;

interface RunOptions {
  readonly args?: readonly string[];
  readonly answers?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly killAt?: string;
}

export class Operator {
  /** The name of this folder would run a command if a script did not quote it. */
  readonly folder = mkdtempSync(join(tmpdir(), "zkd-outage it's $(exit 1) "));
  #runbookCount = 0;

  constructor(
    private readonly target: readonly string[],
    private readonly env: Readonly<Record<string, string>> = {},
  ) {
    onTestFinished(() => rmSync(this.folder, { recursive: true }));
  }

  get runbook(): string {
    return join(this.folder, `recover-${this.#runbookCount}.sh`);
  }

  /** Runs a `cluster` command on the target. */
  async zkd(args: readonly string[], exitCode = 0): Promise<ZkdResult> {
    const line = ['cluster', ...args, ...this.target, '--timeout', '100s'];
    const result = resultOf(await startZkd(line, { env: this.env, cwd: this.folder }));
    expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
    return result;
  }

  async doctor(): Promise<ZkdResult> {
    return resultOf(await startZkd(['doctor', ...this.target, '--timeout', '100s'], { env: this.env }));
  }

  write(args: readonly string[], exitCode = 0): Promise<ZkdResult> {
    this.#runbookCount += 1;
    return this.zkd([...args, '--runbook', this.runbook], exitCode);
  }

  /** Runs commands that zkd has suggested, until one of them fails. */
  async runInShell(commands: readonly string[]): Promise<void> {
    const script = ['zkd() { "$NODE" "$RUN" "$@"; }', ...commands].join('\n');
    // With the recommended kuberc, "kubectl delete" asks for a confirmation.
    const input = 'y\n'.repeat(commands.length);
    await execa('sh', ['-ec', script], { env: { ...this.env, NODE: process.execPath, RUN }, input });
  }

  /** Runs the latest runbook, checks how it ends, and returns its output. */
  async run(
    end: number | 'SIGKILL' = 0,
    { args = [], answers = 'yes\nyes\n', env, killAt }: RunOptions = {},
  ): Promise<string> {
    const child = execa('bash', [this.runbook, ...args], {
      env: { ...this.env, ...env },
      input: answers,
      all: true,
      reject: false,
      detached: true,
    });
    let output = '';
    const killIfDue = (chunk: Buffer): void => {
      output += chunk.toString();
      if (killAt === undefined || !output.includes(killAt) || child.pid === undefined) return;
      child.stdout.off('data', killIfDue);
      process.kill(-child.pid, 'SIGKILL');
    };
    child.stdout.on('data', killIfDue);
    const { exitCode, signal, all } = await child;
    expect(exitCode ?? signal, all).toBe(end);
    return all;
  }
}

async function withSession<T>(connect: string, work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
  const session = await openSession({ servers: parseConnectString(connect).servers, timeoutMs: 60_000 });
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

export class Ledger {
  /** The data and the stat of each acknowledged znode. */
  readonly #nodes = new Map<string, unknown>();

  /** `addresses` are those of all servers. A test replaces them if they change. */
  constructor(public addresses: readonly string[]) {}

  write(connect = this.addresses.join()): Promise<void> {
    return withSession(connect, async (session) => {
      for (const text of ['a', 'b', 'c']) {
        const path = await session.create('/ledger-', Buffer.alloc(0), { mode: 'persistent-sequential' });
        await session.set(path, Buffer.from(text));
        this.#nodes.set(path, await session.get(path));
      }
    });
  }

  /** Checks that each server has every write, with its version and its zxids. */
  async check(): Promise<void> {
    for (const address of this.addresses)
      await withSession(address, async (session) => {
        for (const [path, node] of this.#nodes) expect(await session.get(path), `${path} on ${address}`).toEqual(node);
      });
  }

  /** Starts a client that holds a lock, and keeps reconnecting with the last zxid that it has seen. */
  async holdLock(): Promise<Lock> {
    const lock = new Lock({ addresses: () => this.addresses, highestZxid: () => 0n });
    onTestFinished(() => lock.stop());
    await lock.check('ended');
    return lock;
  }
}
