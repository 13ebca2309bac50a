/** The standard streams of the commands in a shell. */
import { ZkdError } from '../../errors.js';
import type { InputStream, OutputStream } from '../command-context.js';

type WriteCallback = (error?: Error | null) => void;

const LINE_FEED = 0x0a;

/** Returns a stdin that cannot be read, because the real one has the shell's next lines. */
export function unreadableInput(isTTY: boolean): InputStream {
  const reject = (): never => {
    throw new ZkdError('usage', '"-" cannot be used in the shell, because stdin has its commands', {
      suggestions: ['Put the data into a file, and pass the name of that file'],
    });
  };
  return { isTTY, on: reject, off: reject, pause: reject, resume: reject, [Symbol.asyncIterator]: reject };
}

/** Passes the output of commands on, and notices whether they have ended their last line. */
export class TrackedOutput implements OutputStream {
  /** Whether a write has failed, as it does after the reader has closed a pipe. */
  isBroken = false;
  readonly isTTY: boolean;
  readonly fd: number | undefined;
  readonly #output: OutputStream;
  /** Undefined if the current command has written nothing, and null if it has written only empty data. */
  #lastByte: number | null | undefined;

  constructor(output: OutputStream) {
    this.#output = output;
    this.isTTY = output.isTTY === true;
    this.fd = output.fd;
  }

  get columns(): number {
    return this.#output.columns ?? 0;
  }

  get rows(): number {
    return this.#output.rows ?? 0;
  }

  write(data: string | Uint8Array, done?: BufferEncoding | WriteCallback): boolean {
    if (data.length === 0) this.#lastByte ??= null;
    else this.#lastByte = typeof data === 'string' ? data.charCodeAt(data.length - 1) : data.at(-1);
    return this.#output.write(data, (error) => {
      if (error) this.isBroken = true;
      if (typeof done === 'function') done(error);
    });
  }

  /** Ends the command's last line if that is open. With `isEmptyALine`, empty data becomes an empty line. */
  endLine(isEmptyALine: boolean): void {
    const isOpen =
      this.#lastByte === null ? isEmptyALine : this.#lastByte !== undefined && this.#lastByte !== LINE_FEED;
    // On a terminal, `get` ends the line itself.
    if (isOpen && !this.isTTY) this.write('\n');
    this.#lastByte = undefined;
  }
}
