/**
 * Converts any bytes to text and back without loss. Bytes that are not UTF-8 become lone surrogates, which do not occur
 * in valid text, as in Python's PEP 383. Pure.
 */
import { isUtf8 } from 'node:buffer';

const SURROGATE_BASE = 0xdc00;
/** Matches the lone surrogates that stand for bytes. Because of the `u` flag, a surrogate pair does not match. */
const ESCAPED_BYTES = /[\uDC80-\uDCFF]+/gu;

/** Converts bytes to text; {@link bytesOf} is the inverse. */
export function textOf(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isUtf8(buffer)) return buffer.toString('utf8');
  return buffer
    .toString('latin1')
    .replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(SURROGATE_BASE + byte.charCodeAt(0)));
}

/** Returns a template as text, whether it is given as text or as bytes. */
export const templateText = (template: string | Uint8Array): string =>
  typeof template === 'string' ? template : textOf(template);

/** Converts text to bytes and restores those that were not UTF-8. */
export function bytesOf(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let length = 0;
  let from = 0;
  for (const { 0: escaped, index } of text.matchAll(ESCAPED_BYTES)) {
    length += bytes.write(text.slice(from, index), length);
    // `latin1` writes the low byte of each character.
    length += bytes.write(escaped, length, 'latin1');
    from = index + escaped.length;
  }
  length += bytes.write(text.slice(from), length);
  return bytes.subarray(0, length);
}

/** Whether the text is free of escaped bytes, which means that it came from valid UTF-8. */
export const isPlainText = (text: string): boolean => text.search(ESCAPED_BYTES) === -1;
