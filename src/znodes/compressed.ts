/** Decompresses data that applications have stored with gzip, as Curator does, or with zlib, as Solr does. */
import { deflateSync, gunzipSync, gzipSync, inflateSync } from 'node:zlib';
import { hasSystemCode, ZkdError } from '../errors.js';
import { MIB } from '../runtime/bytes.js';

/** The limit for decompressed data. A znode of 1 MB can expand to a thousand times that size. */
const MAX_DECOMPRESSED_MB = 32;
/** The compression level for each value of a zlib header's level bits. Solr recognizes its data by that header. */
const ZLIB_LEVELS = [1, 5, 6, 9];

export interface DecompressedData {
  readonly data: Buffer;
  /** Compresses new data in the same format as the stored data. */
  readonly compress: (data: Buffer) => Buffer;
}

/** What zlib returns with the option `info`. `bytesWritten` counts the input that it has consumed. */
interface InflateInfo {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/**
 * Decompresses gzip or zlib data, and returns other or damaged data unchanged. Throws `refused` if the result would be
 * larger than `MAX_DECOMPRESSED_MB`.
 */
export function decompress(path: string, stored: Buffer): DecompressedData {
  const uncompressed: DecompressedData = { data: stored, compress: (data) => data };
  const header = stored.length > 2 ? stored.readUInt16BE() : 0;
  const isGzip = header === 0x1f8b;
  const isZlib = header >> 8 === 0x78 && header % 31 === 0;
  if (!isGzip && !isZlib) return uncompressed;
  try {
    const options = { maxOutputLength: MAX_DECOMPRESSED_MB * MIB, info: true };
    const inflate = isGzip ? gunzipSync : inflateSync;
    const { buffer, engine } = inflate(stored, options) as unknown as InflateInfo;
    // Treat data with extra bytes after the compressed part as uncompressed, because an edit would lose those bytes.
    if (engine.bytesWritten < stored.length) return uncompressed;
    return {
      data: buffer,
      compress: (data) => (isGzip ? gzipSync(data) : deflateSync(data, { level: ZLIB_LEVELS[(header >> 6) & 3] })),
    };
  } catch (cause) {
    if (!hasSystemCode(cause, 'ERR_BUFFER_TOO_LARGE')) return uncompressed;
    throw new ZkdError(
      'refused',
      `The data of "${path}" was not decompressed: it would be larger than ${MAX_DECOMPRESSED_MB} MB`,
      {
        cause,
        details: { path },
      },
    );
  }
}
