/** Writes output no faster than it is read. */
import type { Output } from '../command-context.js';

/** Resolves when the data was taken, or with false if the reader has gone, as after `| head -1`. */
export function writeAndWait(output: Output, data: string | Uint8Array): Promise<boolean> {
  return new Promise((resolve) => {
    output.write(data, (error) => resolve(!error));
  });
}
