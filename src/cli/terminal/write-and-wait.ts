/** Writes output no faster than it is read. */
import type { OutputStream } from '../command-context.js';

/** Writes data and waits until it is flushed. Returns false if the reader has closed the pipe, as `| head -1` does. */
export function writeAndWait(output: OutputStream, data: string | Uint8Array): Promise<boolean> {
  return new Promise((resolve) => {
    output.write(data, (error) => resolve(!error));
  });
}
