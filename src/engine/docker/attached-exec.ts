/**
 * Runs a command inside a container with its streams attached. The streams use the upgraded connection, so that the
 * input can end while the output continues. Resizing and signals are separate calls. The engine has no call to signal a
 * command, so a second command looks for the first one inside the container, by an environment variable that only the
 * first one has.
 */
import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { retryWhile } from '../../runtime/async/retry-until.js';
import type { DockerClient } from './client.js';
import { isApiError, toZkdError, ignoreApiError } from './errors.js';
import type { EngineOperation } from './errors.js';
import { createExec, waitForExitCode, runExec, type Exec } from './exec.js';
import SIGNAL_SCRIPT from './signal-command.sh';
import { readFrames } from './streams.js';
import type { AttachedExec, AttachedExecOptions, ExecExitStatus, OutputChunk, TerminalSize } from '../engine.js';

/**
 * If a command cannot be started, the engine writes the error to the command's output, and always reports exit code
 * 126.
 */
const START_FAILURE = /^OCI runtime exec failed: |^starting container process caused|^exec failed: /i;
/** Longer output is no such message. */
const MESSAGE_BYTES = 4096;
const NOT_THERE = /executable file not found|no such file or directory/i;

/** The variable that identifies a command. */
const MARK = 'ZKD_EXEC';

/** A command cannot be resized until it has started, and the engine does not report when that is. */
const RESIZE = { timeoutMs: 2000, intervalMs: 20 };
const isTooEarly = (error: unknown): boolean =>
  isApiError(error, /not started|no such process|cannot resize a stopped|exec process/i);

/**
 * Starts a command. Rejects with the engine's refusal if the container does not run. Later errors are translated with
 * `attempt`.
 */
export async function startAttachedExec(
  docker: DockerClient,
  id: string,
  options: AttachedExecOptions,
  attempt: EngineOperation,
): Promise<AttachedExec> {
  const { env, terminal } = options;
  const mark = randomBytes(8).toString('hex');
  const exec = await createExec(docker, id, { ...options, env: { ...env, [MARK]: mark } });
  const connection = await exec.start({ Detach: false, Tty: terminal !== undefined, hijack: true });
  const attached = new DockerAttachedExec(docker, exec, connection, { container: id, options, mark, attempt });
  // The command may have read the terminal's size before this call, so the size only applies from now on.
  if (terminal) attached.resize(terminal).catch(() => undefined);
  return attached;
}

interface Started {
  readonly container: string;
  readonly options: AttachedExecOptions;
  readonly mark: string;
  readonly attempt: EngineOperation;
}

class DockerAttachedExec implements AttachedExec {
  readonly output: AsyncIterable<OutputChunk>;
  readonly #docker: DockerClient;
  readonly #exec: Exec;
  readonly #connection: Duplex;
  readonly #started: Started;
  #startError: string | null = null;
  #resizes: Promise<void> = Promise.resolve();

  constructor(docker: DockerClient, exec: Exec, connection: Duplex, started: Started) {
    this.#docker = docker;
    this.#exec = exec;
    this.#connection = connection;
    this.#started = started;
    // The reader of the output gets the error.
    connection.on('error', () => undefined);
    this.output = this.#read();
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      if (this.#connection.destroyed || this.#connection.writableEnded) resolve();
      else this.#connection.write(bytes, () => resolve());
    });
  }

  endInput(): void {
    this.#connection.end();
  }

  resize(size: TerminalSize): Promise<void> {
    // Send the sizes one after the other, so that the last one is final.
    this.#resizes = this.#resizes.catch(() => undefined).then(() => this.#translated(() => this.#resize(size)));
    return this.#resizes;
  }

  signal(name: string): Promise<boolean> {
    const { container, options, mark } = this.#started;
    const command = ['sh', '-c', SIGNAL_SCRIPT, 'zkd-signal', `${MARK}=${mark}`, name];
    return this.#translated(async () => {
      const found = runExec(this.#docker, container, {
        command,
        ...(options.user !== undefined && { user: options.user }),
      });
      return (await ignoreApiError(found, /is not running|no such container/i))?.exitCode === 0;
    });
  }

  end(): Promise<ExecExitStatus> {
    return this.#translated(async () => {
      const exitCode = await waitForExitCode(this.#exec);
      if (this.#startError === null) return { exitCode, startError: null };
      return { exitCode: NOT_THERE.test(this.#startError) ? 127 : 126, startError: this.#startError };
    });
  }

  close(): void {
    this.#connection.destroy();
  }

  async *#read(): AsyncGenerator<OutputChunk, void, undefined> {
    const source = this.#connection as AsyncIterable<Buffer>;
    try {
      yield* this.#withoutStartFailure(
        this.#started.options.terminal ? screen(source) : readFrames(source, MESSAGE_BYTES),
      );
    } catch (error) {
      throw toZkdError(error, this.#started.attempt);
    }
  }

  /** Removes the engine's error message from the output if it is the only output. */
  async *#withoutStartFailure(output: AsyncIterable<OutputChunk>): AsyncGenerator<OutputChunk, void, undefined> {
    let suspect: OutputChunk | undefined;
    let isFirst = true;
    for await (const chunk of output) {
      if (suspect) yield suspect;
      suspect = isFirst && START_FAILURE.test(chunk.data.toString('utf8', 0, 100)) ? chunk : undefined;
      isFirst = false;
      if (!suspect) yield chunk;
    }
    if (!suspect) return;
    if ((await waitForExitCode(this.#exec)) < 126) yield suspect;
    else this.#startError = suspect.data.toString('utf8').trim();
  }

  async #resize({ columns, rows }: TerminalSize): Promise<void> {
    const unlessEnded = (error: unknown): void => {
      if (!this.#connection.destroyed && !this.#connection.readableEnded) throw error;
    };
    await retryWhile(isTooEarly, () => this.#exec.resize({ w: columns, h: rows }).catch(unlessEnded), RESIZE);
  }

  async #translated<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw toZkdError(error, this.#started.attempt);
    }
  }
}

async function* screen(source: AsyncIterable<Buffer>): AsyncGenerator<OutputChunk, void, undefined> {
  for await (const data of source) yield { stream: 'stdout', data };
}
