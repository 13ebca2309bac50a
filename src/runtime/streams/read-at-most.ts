/**
 * Reads input up to a limit, so that a wrong file or an endless stream is reported at once and does not fill the
 * memory.
 */
import { createReadStream } from 'node:fs';
import { KIB } from '../bytes.js';
import { messageOf, ZkdError } from '../../errors.js';
import { formatSize } from '../text/quantities.js';

export interface InputLimit {
  /** The name of the input in error messages, such as `The credentials`. */
  readonly label: string;
  readonly maxKilobytes: number;
}

/** Reads all input. Rejects with `usage` as soon as it exceeds the limit. */
export async function readAtMost(
  chunks: AsyncIterable<Uint8Array | string>,
  { label, maxKilobytes }: InputLimit,
): Promise<Buffer> {
  const buffers: Buffer[] = [];
  const maxBytes = maxKilobytes * KIB;
  let size = 0;
  for await (const chunk of chunks) {
    const bytes = Buffer.from(chunk as Uint8Array);
    size += bytes.length;
    if (size > maxBytes)
      throw new ZkdError('usage', `${label} cannot be read: the size limit is ${formatSize(maxBytes)}`);
    buffers.push(bytes);
  }
  return Buffer.concat(buffers);
}

/** Reads a whole file. Rejects with `usage` if it exceeds the limit or cannot be read. */
export async function readFileAtMost(path: string, limit: InputLimit): Promise<Buffer> {
  try {
    return await readAtMost(createReadStream(path) as AsyncIterable<Uint8Array>, limit);
  } catch (error) {
    if (error instanceof ZkdError) throw error;
    throw new ZkdError('usage', `${limit.label} cannot be read: ${messageOf(error)}`, { cause: error });
  }
}
