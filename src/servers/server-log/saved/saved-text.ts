/** Decodes a saved log into lines of text. It streams, so memory use does not grow with the file. */
import { messageOf, ZkdError } from '../../../errors.js';
import { gunzip } from '../../../runtime/streams/compress.js';
import { detectGzip } from '../../../runtime/streams/detect-gzip.js';
import type { InputChunks } from '../../../runtime/streams/open-input.js';
import { joinChunks } from '../../../runtime/streams/tar.js';
import { splitLines, detectUtf16 } from '../../../runtime/text/decode-text.js';

/** Longer lines are truncated to this length. */
const MAX_LINE_LENGTH = 16 * 1024;
/** The format is detected from this many bytes. */
const HEAD_BYTES = 4096;
/**
 * Matches characters that are not ASCII text. A log has few such characters, whereas binary data that happens to be
 * valid UTF-16 has many.
 */
const NOT_ASCII_TEXT = /[^\t\n\r\x1b -~]/g;
const MAX_NON_ASCII_SHARE = 0.3;

/** The signatures of file formats that users may pass by mistake instead of a log, each with a description. */
const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^ZK(?:LG|SN)\0/, 'a transaction log or a snapshot, not the text that a server logs'],
  [/^PK\x03\x04|^[^]{257}ustar[\0 ]/, 'an archive: extract it first'],
  [/^(?:BZh\d1AY|\xfd7zXZ|\x28\xb5\x2f\xfd)/, 'compressed, but not with gzip: decompress it first'],
];

/**
 * Yields the lines in batches. Reads gzip, UTF-8 and UTF-16 with any line ends. Rejects with `usage` if the input is
 * not text; `label` names it in the error.
 */
export async function* readTextLines(input: InputChunks, label: string): AsyncGenerator<string[], void, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = '';
  for await (const chunk of joinChunks(decompress(input, label), HEAD_BYTES)) {
    decoder ??= createDecoder(chunk, label);
    // Log rotation and power losses leave runs of zero bytes, and joined files have several byte-order marks.
    const text = decoder.decode(chunk, { stream: true }).replace(/[\0\ufeff]+/g, '');
    const lines = splitLines(rest + text).map((line) => line.slice(0, MAX_LINE_LENGTH));
    rest = lines.pop() ?? '';
    yield lines;
  }
  yield [rest];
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

function createDecoder(firstChunk: Uint8Array, label: string): InstanceType<typeof TextDecoder> {
  const head = Buffer.from(firstChunk.subarray(0, HEAD_BYTES));
  const [, format] = OTHER_FORMATS.find(([signature]) => signature.test(head.toString('latin1'))) ?? [];
  if (format !== undefined) throw new ZkdError('usage', `${label} is ${format}`);
  const encoding = detectUtf16(head) ?? 'utf-8';
  const sample = new TextDecoder(encoding).decode(head).replace(/^\0+/, '').replace(/\0+/g, '\0');
  const nonAsciiCount = sample.match(NOT_ASCII_TEXT)?.length ?? 0;
  if (nonAsciiCount > sample.length * MAX_NON_ASCII_SHARE) throw new ZkdError('usage', `${label} is not a text file`);
  return new TextDecoder(encoding);
}
