/**
 * Reads and writes tar archives piece by piece, so that memory does not grow with their size. An archive is the bytes
 * of its entries one after the other, and {@link END_OF_TAR}.
 */
import { Readable } from 'node:stream';
import { extract, pack } from 'tar-stream';
import { ZkdError } from '../../errors.js';

export type Bytes = AsyncIterable<Uint8Array>;

const BLOCK_BYTES = 512;
export const END_OF_TAR = Buffer.alloc(2 * BLOCK_BYTES);
/** Each chunk passes several streams, so few large ones are much faster than the many that an engine sends. */
const CHUNK_BYTES = 256 * 1024;

export interface TarHeader {
  /** At most 99 characters. Directories end with a slash. */
  readonly name: string;
  readonly size: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

export interface TarEntry extends TarHeader {
  readonly type: string;
  readonly linkname?: string | null;
  /** Has to be read to the end, or not at all. */
  readonly content: Bytes;
}

/** Yields the entries. The next one comes when the content of the previous one has been read or left alone. */
export async function* readTar(archive: Bytes): AsyncGenerator<TarEntry, void, undefined> {
  const source = Readable.from(joinChunks(archive, CHUNK_BYTES), { objectMode: false });
  const reader = extract();
  source.once('error', (error) => reader.destroy(error));
  source.pipe(reader);
  try {
    for await (const entry of reader) {
      yield { ...entry.header, content: entry as Bytes };
      entry.resume();
    }
  } finally {
    source.destroy();
  }
}

/** Joins small chunks to larger ones, of at least this size. */
export async function* joinChunks(bytes: Bytes, size: number): AsyncGenerator<Uint8Array, void, undefined> {
  let chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of bytes) {
    chunks.push(chunk);
    length += chunk.length;
    if (length < size) continue;
    yield chunks.length === 1 ? chunk : Buffer.concat(chunks, length);
    chunks = [];
    length = 0;
  }
  if (length > 0) yield Buffer.concat(chunks, length);
}

/** Yields the bytes of one entry. Rejects if the content has another size than the header says. */
export async function* encodeTarEntry(header: TarHeader, content?: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  yield await headerBlock(header);
  let contentBytes = 0;
  for await (const chunk of content ?? []) {
    contentBytes += chunk.length;
    if (contentBytes <= header.size) yield chunk;
  }
  if (contentBytes !== header.size)
    throw new ZkdError('failure', `${header.name} has ${contentBytes} bytes instead of ${header.size}`);
  const rest = contentBytes % BLOCK_BYTES;
  if (rest > 0) yield Buffer.alloc(BLOCK_BYTES - rest);
}

async function headerBlock(header: TarHeader): Promise<Uint8Array> {
  const archive = pack();
  const entry = archive.entry({ ...header, type: header.name.endsWith('/') ? 'directory' : 'file', mtime: new Date() });
  // It is never written to, so it ends together with the archive.
  entry.on('error', () => undefined);
  for await (const block of archive as Bytes) return block;
  throw new Error(`${header.name} cannot be put into an archive`);
}
