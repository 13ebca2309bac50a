/** Data that applications have compressed: with gzip, as Curator does, or with zlib, as Solr does. */
import { deflateSync, gunzipSync, gzipSync, inflateSync } from 'node:zlib';
import { ZkdError } from '../errors.js';
import { MIB } from '../runtime/bytes.js';

/** A znode of 1 MB can unpack to a thousand times that. */
const LARGEST_MB = 32;
/** By the two bits in a zlib header. Solr knows its data by that header. */
const LEVELS = [1, 5, 6, 9];

export interface DecompressedData {
  readonly data: Buffer;
  /** Gives other data the same form. */
  readonly compress: (data: Buffer) => Buffer;
}

/** Other data, also damaged data, stays as it is. Throws `refused` beyond the limit. */
export function decompress(path: string, stored: Buffer): DecompressedData {
  const plain: DecompressedData = { data: stored, compress: (data) => data };
  const header = stored.length > 2 ? stored.readUInt16BE() : 0;
  const isGzip = header === 0x1f8b;
  if (!isGzip && (header >> 8 !== 0x78 || header % 31 !== 0)) return plain;
  try {
    const options = { maxOutputLength: LARGEST_MB * MIB, info: true };
    const { buffer, engine } = (isGzip ? gunzipSync : inflateSync)(stored, options) as unknown as {
      buffer: Buffer;
      engine: { bytesWritten: number };
    };
    // What follows the compressed part would be lost by an edit.
    if (engine.bytesWritten < stored.length) return plain;
    return {
      data: buffer,
      compress: (data) => (isGzip ? gzipSync(data) : deflateSync(data, { level: LEVELS[(header >> 6) & 3] })),
    };
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE') return plain;
    throw new ZkdError(
      'refused',
      `The data of "${path}" was not decompressed: it would be larger than ${LARGEST_MB} MB`,
      {
        cause,
        details: { path },
      },
    );
  }
}
