/** Presents stdin and stdout of a child process as a socket. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { appendOutput } from '../text/error-output.js';
import { getExtraStdio } from './extra-stdio.js';

export type Command = readonly [program: string, ...args: string[]];

export interface ChildExit {
  /** The exit code, or null if a signal ended the child. */
  readonly status: number | null;
  /** The end of the error output. */
  readonly stderr: string;
  readonly hasResponded: boolean;
}

const MAX_STDERR_LENGTH = 8000;

/**
 * Starts a child in a process session of its own. Ctrl-C in the terminal must reach only zkd, which still has to send
 * requests while it cleans up.
 */
export function spawnDetached([program, ...args]: Command): ChildProcessWithoutNullStreams {
  const stdio = ['pipe' as const, 'pipe' as const, 'pipe' as const, ...getExtraStdio()];
  return spawn(program, args, { stdio, detached: true }) as ChildProcessWithoutNullStreams;
}

/** A stream with the methods that HTTP agents call on the sockets that they keep. */
export class VirtualSocket extends Duplex {
  setKeepAlive(): this {
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }
}

/** Emits `response` when the child first writes to stdout. */
export class ChildSocket extends VirtualSocket {
  readonly #child: ChildProcessWithoutNullStreams;
  #stderr = '';

  /** `toError` returns the socket's error when the child has exited, or undefined for a normal end. */
  constructor(child: ChildProcessWithoutNullStreams, toError: (exit: ChildExit) => Error | undefined) {
    super({ allowHalfOpen: true });
    this.#child = child;
    let hasResponded = false;
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = appendOutput(this.#stderr, text, MAX_STDERR_LENGTH);
    });
    child.stdout.once('data', () => {
      hasResponded = true;
      this.emit('response');
    });
    child.stdout.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause();
    });
    child.stdin.on('error', () => undefined);
    child.on('error', (error) => this.destroy(error));
    child.on('close', (status) => {
      const error = toError({ status, stderr: this.#stderr, hasResponded });
      if (error) this.destroy(error);
      else this.push(null);
    });
  }

  /** The end of the error output so far. */
  get stderr(): string {
    return this.#stderr;
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: (error?: Error | null) => void): void {
    // Ignore write errors. If the child exits before it has read everything, it writes the cause to stderr, and the
    // `close` handler reports that cause. A "broken pipe" error would only hide it.
    this.#child.stdin.write(chunk, () => callback());
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#child.stdin.end(() => callback());
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#child.kill();
    callback(error);
  }

  override ref(): this {
    return this.#setRef('ref');
  }

  override unref(): this {
    return this.#setRef('unref');
  }

  #setRef(method: 'ref' | 'unref'): this {
    this.#child[method]();
    for (const stream of [this.#child.stdin, this.#child.stdout, this.#child.stderr] as unknown as Socket[])
      stream[method]();
    return this;
  }
}
