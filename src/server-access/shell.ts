/**
 * Runs commands one after the other in a single shell inside a container. That is faster than separate requests,
 * because an engine takes at least 50 ms for each exec and each archive.
 */
import { randomBytes } from 'node:crypto';
import type { AttachedExec, Engine, OutputChunk } from '../engine/index.js';
import { ZkdError } from '../errors.js';

const END_MARKER_BYTES = 32;

export class ContainerShell {
  readonly #exec: AttachedExec;
  readonly #signal: AbortSignal;
  readonly #output: AsyncIterator<OutputChunk>;
  /** A random text that the shell prints after the output of each command. */
  readonly #endMarker = Buffer.from(randomBytes(END_MARKER_BYTES / 2).toString('hex'));
  /** The last bytes that were received, which may be part of the end marker. */
  #tail: Buffer = Buffer.alloc(0);
  /** The number of commands whose output has not ended. */
  #runningCommands = 0;

  /** Starts a shell in the container. The caller must close it. */
  static async open(
    engine: Pick<Engine, 'attachExec'>,
    container: string,
    signal: AbortSignal,
  ): Promise<ContainerShell> {
    const options = { command: ['sh'], env: { LC_ALL: 'C' }, hasInput: true };
    return new ContainerShell(await engine.attachExec(container, options), signal);
  }

  private constructor(exec: AttachedExec, signal: AbortSignal) {
    this.#exec = exec;
    this.#signal = signal;
    // If the container is paused, no output ever arrives, so an interruption has to close the shell.
    signal.addEventListener('abort', () => exec.close(), { once: true });
    this.#output = exec.output[Symbol.asyncIterator]();
  }

  /** Yields what a command prints to stdout. The caller may stop reading early. */
  async *run(command: string): AsyncGenerator<Uint8Array, void, undefined> {
    while (this.#runningCommands > 0) await this.#read();
    this.#runningCommands += 1;
    await this.#exec.write(Buffer.from(`${command}\nprintf ${this.#endMarker.toString()}\n`));
    while (this.#runningCommands > 0) yield* await this.#read();
  }

  close(): void {
    this.#exec.close();
  }

  async #read(): Promise<readonly Uint8Array[]> {
    const next = await this.#output.next().finally(() => this.#signal.throwIfAborted());
    if (next.done) throw new ZkdError('failure', 'The data cannot be read: the shell in the container exited');
    const { stream, data } = next.value;
    if (stream === 'stderr') return [];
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
