/** Decodes a saved log into lines of text. It streams, so memory use does not grow with the file. */
import { messageOf, ZkdError } from '../../../errors.js';
import { gunzip } from '../../../runtime/streams/compress.js';
import { detectGzip } from '../../../runtime/streams/detect-gzip.js';
import { splitIntoLines } from '../../../runtime/streams/line-batches.js';
import type { InputChunks } from '../../../runtime/streams/open-input.js';
import { joinChunks, type Bytes } from '../../../runtime/streams/tar.js';
import { decodeChunks } from '../../../runtime/text/decode-text.js';

/** Longer lines are truncated to this length. */
const MAX_LINE_LENGTH = 16 * 1024;
/** The first chunk has at least this size, so that it has the whole signature. */
const HEAD_BYTES = 4096;
const DATA_FILE_SIGNATURE = /^ZK(?:LG|SN)\0/;

/** The advice for a file in which no line was recognised. */
export const DECOMPRESS_LOG =
  'If the file is an archive, or is compressed but not with gzip, decompress or extract it first';

/**
 * Yields the lines in batches. Reads gzip and any line ends. Rejects with `usage` if the input is unreadable, or a data
 * file of ZooKeeper; `label` names it in the error.
 */
export function readTextLines(input: InputChunks, label: string): AsyncGenerator<string[], void, undefined> {
  return splitIntoLines(readText(decompress(input, label), label), { maxLength: MAX_LINE_LENGTH, truncates: true });
}

async function* readText(bytes: Bytes, label: string): AsyncGenerator<string, void, undefined> {
  let isFirst = true;
  for await (const text of decodeChunks(joinChunks(bytes, HEAD_BYTES))) {
    if (isFirst && DATA_FILE_SIGNATURE.test(text))
      throw new ZkdError('usage', `${label} is a transaction log or a snapshot, not the text that a server logs`);
    isFirst = false;
    // Log rotation and power losses leave runs of zero bytes, and joined files have several byte order marks.
    yield text.replace(/[\0\ufeff]+/g, '');
  }
}

async function* decompress(input: InputChunks, label: string): AsyncGenerator<Uint8Array, void, undefined> {
  const { isGzip, bytes } = await detectGzip(input);
  try {
    yield* isGzip ? gunzip(bytes) : bytes;
  } catch (error) {
    if (error instanceof ZkdError) throw error;
    throw new ZkdError('usage', `${label} cannot be read: ${isGzip ? 'gzip: ' : ''}${messageOf(error)}`, {
      cause: error,
    });
  }
}
