/** Runs programs such as ssh and kubectl so that they end with zkd, even if zkd is killed. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import type { Duplex } from 'node:stream';
import { waitAtMost } from '../async/wait-at-most.js';
import { ignoreError, logIgnoredError } from '../ignore-error.js';
import type { Command } from './child-socket.js';
import GUARD_SCRIPT from './guard.sh';

interface GuardOptions {
  readonly env: NodeJS.ProcessEnv;
  /** Whether the program can prompt on the terminal. Otherwise it gets a process session of its own. */
  readonly hasTerminal?: boolean;
  /** A folder that is removed when the program ends. */
  readonly folder?: string;
}

const STOP_TIMEOUT_MS = 1000;

export class GuardedProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly #guard: Duplex;
  readonly #closed: Promise<true>;
  readonly #hasOwnGroup: boolean;

  constructor(command: Command, { env, hasTerminal = false, folder = '' }: GuardOptions) {
    this.#hasOwnGroup = !hasTerminal;
    this.child = spawn('/bin/sh', ['-c', GUARD_SCRIPT, 'sh', folder, ...command], {
      stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
      detached: this.#hasOwnGroup,
      // zkd reads the messages of these programs, and ssh also sends the locale to the server.
      env: { ...env, LC_ALL: 'C' },
    });
    this.#guard = this.child.stdio[3] as Duplex;
    this.#guard.on('error', ignoreError('The guard has already exited')).resume();
    this.#closed = new Promise((resolve) => this.child.once('close', () => resolve(true)));
    // The guard keeps the child's `close` event back, so it is released when the program has no more output.
    const exited = new Promise((resolve) => this.child.once('exit', resolve));
    const drained = new Promise((resolve) => this.child.stdout.once('close', resolve));
    void Promise.all([exited, drained]).then(() => this.#guard.end());
  }

  /** Ends the program and what it has started, and waits for that. Safe to repeat. */
  async stop(): Promise<void> {
    const { child } = this;
    child.stdin.destroy();
    child.stdout.destroy();
    this.#guard.end();
    if (await waitAtMost(STOP_TIMEOUT_MS, this.#closed)) return;
    child.stderr.destroy();
    try {
      if (this.#hasOwnGroup && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      else child.kill('SIGKILL');
    } catch (error) {
      logIgnoredError('The program has exited meanwhile', error);
    }
  }
}
