/** Writes a continuous result to stdout part by part, until the command ends or the reader has gone. */
import type { Output } from '../command-context.js';

export interface ResultStream {
  /**
   * Aborts when a write fails because the reader has gone or the disk is full. hooks/output-errors.ts describes the
   * consequences.
   */
  readonly closed: AbortSignal;
  write(text: string): void;
  /**
   * Call this after each poll without output. Only a write shows that the reader of a pipe has gone (`| head -1`), so
   * this writes `blank` after one such poll, after two, four, eight and so on. `blank` must have no meaning at that
   * position.
   */
  idle(): void;
}

/** Opens a stream on `output`. Without `blank` it notices only at the next part that the reader has gone. */
export function openResultStream(output: Output, blank = ''): ResultStream {
  const closing = new AbortController();
  let idlePolls = 0;
  const write = (text: string): void => {
    if (closing.signal.aborted) return;
    output.write(text, (error) => {
      if (error) closing.abort();
    });
  };
  return {
    closed: closing.signal,
    write(text) {
      idlePolls = 0;
      write(text);
    },
    idle() {
      idlePolls += 1;
      if (blank !== '' && Number.isInteger(Math.log2(idlePolls))) write(blank);
    },
  };
}
