/** Writes a streamed result to stdout part by part, until the command finishes or the reader closes the pipe. */
import type { OutputStream } from '../command-context.js';

export interface ResultStream {
  /**
   * Aborts when a write fails because the reader has closed the pipe or the disk is full. output-errors.ts describes
   * the consequences.
   */
  readonly closed: AbortSignal;
  write(text: string): void;
  /**
   * Call this after each poll that produced no output. Only a write can detect that the reader has closed the pipe (`|
   * head -1`). So this writes `blank` after the first, second, fourth and eighth idle poll, and so on. `blank` must be
   * text that readers ignore.
   */
  idle(): void;
}

/** Opens a stream on `output`. Without `blank`, a closed pipe is detected only when the next part is written. */
export function openResultStream(output: OutputStream, blank = ''): ResultStream {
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
