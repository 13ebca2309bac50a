/** Decodes text files in the forms that editors save: with byte-order marks, in UTF-16, and with any line endings. */
import { isUtf8 } from 'node:buffer';
import { ZkdError } from '../../errors.js';

/** Detects UTF-16 by its byte-order mark, or by the zero bytes that it has in every Latin text. */
export function detectUtf16([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if (first === undefined || second === undefined) return undefined;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first !== 0 && second === 0) return 'utf-16le';
  if (first === 0 && second !== 0) return 'utf-16be';
  return undefined;
}

/** The explanation for a file in another encoding. */
export const NOT_UTF8_MESSAGE =
  'it is neither UTF-8 nor UTF-16 text; the encoding may be Windows-1252: save it as UTF-8';

/** Returns the text without a byte-order mark; undefined if the bytes are neither UTF-8 nor UTF-16. */
export function decodeText(bytes: Uint8Array): string | undefined {
  const encoding = detectUtf16(bytes);
  if (encoding !== undefined) return new TextDecoder(encoding).decode(bytes);
  return isUtf8(bytes) ? new TextDecoder().decode(bytes) : undefined;
}

/**
 * Returns the lines of a file without their endings, which may be LF, CRLF or CR. Throws `usage` unless the file is
 * UTF-8 or UTF-16; `label` names the file in the error.
 */
export function decodeLines(bytes: Uint8Array, label: string): string[] {
  const text = decodeText(bytes);
  if (text === undefined) throw new ZkdError('usage', `${label} cannot be read: ${NOT_UTF8_MESSAGE}`);
  return splitLines(text);
}

export const splitLines = (text: string): string[] => text.split(/\r\n?|\n/);

/**
 * Converts a file to UTF-8 without a byte-order mark. If its lines end with carriage returns only, these become line
 * feeds. A file that is neither UTF-8 nor UTF-16 is returned unchanged.
 */
export function asUtf8(bytes: Buffer): Buffer {
  const text = decodeText(bytes);
  if (text === undefined) return bytes;
  return Buffer.from(text.includes('\n') ? text : text.replaceAll('\r', '\n'));
}
