/** Compresses and decompresses streams with gzip. */
import { pipeline, Readable } from 'node:stream';
import { promisify } from 'node:util';
import { createGunzip, gzip as compressWhole } from 'node:zlib';
import { joinChunks, type Bytes } from './tar.js';
import { MIB } from '../bytes.js';

/** The number of blocks to compress at the same time. Node's thread pool has four threads. */
const CONCURRENCY = 4;
const BLOCK_BYTES = MIB;

const compress = async (block: Uint8Array): Promise<Uint8Array> =>
  // Higher levels take much longer and save little.
  promisify(compressWhole)(block, { level: 1, chunkSize: BLOCK_BYTES });

/**
 * Compresses a stream, several blocks at a time. Each block becomes a separate gzip member; programs read such
 * concatenated members as one file.
 */
export const gzip = (bytes: Bytes): Bytes =>
  Readable.from(compressBlocks(bytes), { objectMode: false, highWaterMark: 4 * MIB });

async function* compressBlocks(bytes: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  const compressed: Promise<Uint8Array>[] = [];
  // ZooKeeper pads a transaction log with up to 64 MB of zeros, so a block of zeros is compressed only once.
  const zeros = Buffer.alloc(BLOCK_BYTES);
  let compressedZeros: Promise<Uint8Array> | undefined;
  for await (const block of joinChunks(bytes, BLOCK_BYTES)) {
    if (zeros.equals(block)) {
      compressedZeros ??= compress(block);
      compressed.push(compressedZeros);
    } else {
      compressed.push(compress(block));
    }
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
  // The pipeline also passes an error on to the reader of the result.
  pipeline(Readable.from(bytes, { objectMode: false }), result, () => undefined);
  return result;
}
