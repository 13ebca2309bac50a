/**
 * Runs commands one after the other in a single shell next to a server. That is faster than separate requests, because
 * an engine takes at least 50 ms for each exec and each archive.
 */
import { randomBytes } from 'node:crypto';
import { ZkdError } from '../../errors.js';
import type { Defer } from '../../runtime/async/clean-up.js';
import { limitOf, type AccessOptions } from './access-options.js';

const END_MARKER_BYTES = 32;
/** If a host is lost, ssh and kubectl may wait for hours. */
const STALL_TIMEOUT_MS = 60_000;

/** A running `sh` with `LC_ALL=C`, which reads its commands from stdin. */
export interface ShellProcess {
  /** Names the shell in errors, for example as "the shell in the container". */
  readonly description: string;
  readonly options?: AccessOptions;
  readonly stdout: AsyncIterable<Buffer>;
  /** Returns what the program that carries the shell has printed to stderr, if anything. */
  readonly readErrorOutput?: () => string | undefined;
  write(bytes: Uint8Array): Promise<void>;
  /** Closes stdin and stdout. It may be called more than once. */
  close(): void;
}

/** Determines how long a shell or files stay open: until the signal aborts, or the deferred clean-up runs. */
export interface Scope {
  readonly signal: AbortSignal;
  readonly defer: Defer;
}

export class Shell {
  readonly #process: ShellProcess;
  readonly #signal: AbortSignal;
  readonly #output: AsyncIterator<Buffer>;
  /** A random text that the shell prints after the output of each command. */
  readonly #endMarker = Buffer.from(randomBytes(END_MARKER_BYTES / 2).toString('hex'));
  /** The last bytes that were received, which may be part of the end marker. */
  #tail: Buffer = Buffer.alloc(0);
  /** The number of commands whose output has not ended. */
  #runningCommands = 0;

  constructor(shellProcess: ShellProcess, { signal, defer }: Scope) {
    this.#process = shellProcess;
    this.#signal = signal;
    this.#output = shellProcess.stdout[Symbol.asyncIterator]();
    const close = (): void => {
      signal.removeEventListener('abort', close);
      shellProcess.close();
    };
    // If the server is paused, no output ever arrives, so an interruption has to close the shell.
    if (signal.aborted) close();
    else signal.addEventListener('abort', close);
    defer(close);
  }

  /** Yields what a command prints to stdout. The caller may stop reading early. */
  async *run(command: string): AsyncGenerator<Uint8Array, void, undefined> {
    this.#signal.throwIfAborted();
    while (this.#runningCommands > 0) await this.#read();
    this.#runningCommands += 1;
    // The shell reads all of this before it runs the group, so a command can wait for the end of the input.
    await this.#process.write(Buffer.from(`{ ${command}\n}; printf ${this.#endMarker.toString()}\n`));
    while (this.#runningCommands > 0) yield* await this.#read();
  }

  /** Returns what a command prints to stdout. */
  async readText(command: string): Promise<string> {
    const chunks = await Array.fromAsync(this.run(command));
    return Buffer.concat(chunks).toString();
  }

  /** Uses a plain timer, because the abort signal of `waitAtMost` is too slow for thousands of chunks. */
  #nextOutput(): Promise<IteratorResult<Buffer>> {
    const limitMs = limitOf(this.#process.options, STALL_TIMEOUT_MS);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(this.#readError(`has sent nothing for ${limitMs / 1000}s`));
        this.#process.close();
      }, limitMs);
      this.#output
        .next()
        .finally(() => clearTimeout(timer))
        .then(resolve, reject);
    });
  }

  #readError(event: string): ZkdError {
    const { description, readErrorOutput } = this.#process;
    const output = readErrorOutput?.();
    const note = output === undefined ? '' : `, and printed: ${output}`;
    return new ZkdError('failure', `The data cannot be read: ${description} ${event}${note}`);
  }

  async #read(): Promise<readonly Uint8Array[]> {
    const next = await this.#nextOutput().finally(() => this.#signal.throwIfAborted());
    if (next.done) throw this.#readError('exited');
    const data = next.value;
    const isShort = data.length < END_MARKER_BYTES;
    const before = isShort ? [] : [this.#tail];
    const last = isShort ? Buffer.concat([this.#tail, data]) : data;
    this.#tail = last.subarray(-END_MARKER_BYTES);
    if (this.#tail.equals(this.#endMarker)) {
      this.#runningCommands -= 1;
      this.#tail = Buffer.alloc(0);
    }
    return [...before, last.subarray(0, -END_MARKER_BYTES)];
  }
}
