/** Computes the checksum that ZooKeeper uses in its files. Pure. */
import { deflateSync } from 'node:zlib';

const MIN_BYTES_FOR_ZLIB = 16 * 1024;
const MODULUS = 65_521;
/** The number of bytes that can be added before the sums might exceed 31 bits. */
const MAX_RUN_BYTES = 3800;
const INDEX_STEP_BYTES = 64;

/** Returns the Adler-32 checksum of a range of bytes. `previous` is the checksum of the preceding bytes. */
export function adler32(bytes: Uint8Array, start = 0, end = bytes.length, previous = 1): number {
  // Node offers Adler-32 only as the trailer of a zlib stream. For large inputs, even that detour is faster.
  if (previous === 1 && end - start >= MIN_BYTES_FOR_ZLIB) {
    const stream = deflateSync(bytes.subarray(start, end), {
      level: 0,
      memLevel: 1,
      windowBits: 9,
      chunkSize: end - start + 1024,
    });
    return stream.readUInt32BE(stream.length - 4);
  }
  let a = previous & 0xffff;
  let b = previous >>> 16;
  for (let at = start; at < end;) {
    for (const stop = Math.min(at + MAX_RUN_BYTES, end); at < stop; at += 1) {
      a = (a + (bytes[at] ?? 0)) | 0;
      b = (b + a) | 0;
    }
    a %= MODULUS;
    b %= MODULUS;
  }
  return b * 65_536 + a;
}

/** Returns a function that computes the checksum of any range in constant time, after one pass over the bytes. */
export function indexChecksums(bytes: Uint8Array): (start: number, end: number) => number {
  const sums = [1];
  function sumUpTo(end: number): number {
    const step = Math.floor(end / INDEX_STEP_BYTES);
    for (let next = sums.length; next <= step; next += 1)
      sums.push(adler32(bytes, (next - 1) * INDEX_STEP_BYTES, next * INDEX_STEP_BYTES, sums.at(-1)));
    return adler32(bytes, step * INDEX_STEP_BYTES, end, sums[step]);
  }
  const reduce = (sum: number): number => ((sum % MODULUS) + MODULUS) % MODULUS;
  return (start, end) => {
    const before = sumUpTo(start);
    const after = sumUpTo(end);
    const excess = (before & 0xffff) - 1;
    return (
      reduce((after >>> 16) - (before >>> 16) - (end - start) * excess) * 65_536 + reduce((after & 0xffff) - excess)
    );
  };
}
