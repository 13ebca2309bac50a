/** Recognises and generates the zeros with which a file was preallocated. */
import { MIB } from '../bytes.js';

const ZEROS = Buffer.alloc(MIB);

/** Yields chunks that {@link isAllZeros} recognises without reading them. They must not be changed. */
export function* generateZeros(length: number): Generator<Buffer, void, undefined> {
  for (let remaining = length; remaining > 0; remaining -= ZEROS.length) yield ZEROS.subarray(0, remaining);
}

export const isAllZeros = (bytes: Uint8Array): boolean =>
  bytes.length === 0 ||
  bytes.buffer === ZEROS.buffer ||
  (bytes[0] === 0 && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0);
