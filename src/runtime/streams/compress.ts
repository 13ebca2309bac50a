/** Compresses and decompresses with gzip, piece by piece. */
import { pipeline, Readable } from 'node:stream';
import { promisify } from 'node:util';
import { createGunzip, gzip as compressWhole } from 'node:zlib';
import { joinChunks, type Bytes } from './tar.js';
import { MIB } from '../bytes.js';

/** Node has four threads for this. */
const CONCURRENCY = 4;
const BLOCK_BYTES = MIB;

const compress = async (block: Uint8Array): Promise<Uint8Array> =>
  // Higher levels take much longer and save little.
  promisify(compressWhole)(block, { level: 1, chunkSize: BLOCK_BYTES });

/**
 * Compresses several blocks at the same time. Each becomes a gzip file of its own. Such files may follow each other:
 * programs read them as one.
 */
export const gzip = (bytes: Bytes): Bytes =>
  Readable.from(compressBlocks(bytes), { objectMode: false, highWaterMark: 4 * MIB });

async function* compressBlocks(bytes: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  const compressed: Promise<Uint8Array>[] = [];
  // ZooKeeper reserves up to 64 MB of them for a log.
  const zeros = Buffer.alloc(BLOCK_BYTES);
  let compressedZeros: Promise<Uint8Array> | undefined;
  for await (const block of joinChunks(bytes, BLOCK_BYTES)) {
    compressed.push(zeros.equals(block) ? (compressedZeros ??= compress(block)) : compress(block));
    if (compressed.length > CONCURRENCY) yield* takeFirst(compressed);
  }
  while (compressed.length > 0) yield* takeFirst(compressed);
}

async function* takeFirst(compressed: Promise<Uint8Array>[]): AsyncGenerator<Uint8Array, void, undefined> {
  const first = await compressed.shift();
  if (first) yield first;
}

export function gunzip(bytes: Bytes): Bytes {
  const result = createGunzip({ chunkSize: BLOCK_BYTES / 4 });
  // The reader of the result gets the error.
  pipeline(Readable.from(bytes, { objectMode: false }), result, () => undefined);
  return result;
}
