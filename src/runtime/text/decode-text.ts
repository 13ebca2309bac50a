/** Turns the bytes of a file into text. A byte order mark selects UTF-16, and everything else is UTF-8. */
import { isUtf8 } from 'node:buffer';
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { REPLACEMENT_CHARACTER } from './encoding-problems.js';

const UTF16_MARK_BYTES = 2;

/** Returns the text without its byte order mark. Bytes that do not decode become U+FFFD. */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes);

/** Splits a text at LF, CRLF and CR. */
export const splitLines = (text: string): string[] => text.split(/\r\n?|\n/);

/**
 * Converts a file to UTF-8 without a byte order mark. If its lines end with carriage returns only, these become line
 * feeds. A file in another encoding is returned unchanged, so that a template keeps its bytes.
 */
export function asUtf8(bytes: Buffer): Buffer {
  const isUtf16 = getBOMEncoding(bytes)?.startsWith('utf-16') ?? false;
  if (!isUtf16 && !isUtf8(bytes)) return bytes;
  const text = decodeText(bytes);
  return Buffer.from(text.includes('\n') ? text : text.replaceAll('\r', '\n'));
}

/** A stream has bytes that do not decode. */
export class EncodingError extends Error {}

/**
 * Decodes a stream like {@link decodeText}. `isStrict` is for files that may contain U+FFFD itself: the text then ends
 * before bytes that do not decode, and an {@link EncodingError} follows.
 */
export async function* decodeChunks(
  chunks: AsyncIterable<Uint8Array>,
  { isStrict = false }: { readonly isStrict?: boolean } = {},
): AsyncGenerator<string, void, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let validator: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of withWholeMark(chunks)) {
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? 'utf-8');
    if (isStrict) validator ??= new TextDecoder(decoder.encoding, { fatal: true });
    const text = decoder.decode(chunk, { stream: true });
    try {
      validator?.decode(chunk, { stream: true });
    } catch (error) {
      yield text.slice(0, text.indexOf(REPLACEMENT_CHARACTER));
      throw new EncodingError('The text has bytes that do not decode', { cause: error });
    }
    yield text;
  }
  yield decoder?.decode() ?? '';
}

/** Joins the first chunks, because a pipe may deliver a byte order mark in parts. */
async function* withWholeMark(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let head: Uint8Array | undefined = new Uint8Array();
  for await (const chunk of chunks) {
    const joined: Uint8Array = head ? Buffer.concat([head, chunk]) : chunk;
    head = head && joined.length < UTF16_MARK_BYTES ? joined : undefined;
    if (!head) yield joined;
  }
  if (head) yield head;
}
