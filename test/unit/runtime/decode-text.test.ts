import { describe, expect, it } from 'vitest';
import { asUtf8, decodeLines, decodeText } from '../../../src/runtime/text/decode-text.js';

const TEXT = 'name: Köln\nsize: 3\n';
const utf16 = (text: string, isBigEndian = false): Buffer => {
  const bytes = Buffer.from(text, 'utf16le');
  return isBigEndian ? bytes.swap16() : bytes;
};

describe('a text file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16 of Windows', utf16(`\uFEFF${TEXT}`)],
    ['UTF-16 of Windows without a mark', utf16(TEXT)],
    ['UTF-16, big-endian', utf16(`\uFEFF${TEXT}`, true)],
    ['UTF-16, big-endian, without a mark', utf16(TEXT, true)],
  ])('in %s is read as it was written', (_, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
    expect(asUtf8(bytes).toString()).toBe(TEXT);
  });

  it('in a code page is rejected, and the error says what to do', () => {
    const bytes = Buffer.from(TEXT, 'latin1');
    expect(decodeText(bytes)).toBeUndefined();
    expect(asUtf8(bytes)).toBe(bytes);
    expect(() => decodeLines(bytes, 'File "x"')).toThrow('File "x" cannot be read: it is neither UTF-8 nor UTF-16');
  });

  it.each(['\n', '\r\n', '\r'])('may have any line endings: %j', (end) => {
    const bytes = Buffer.from(TEXT.replaceAll('\n', end));
    expect(decodeLines(bytes, 'x')).toEqual(['name: Köln', 'size: 3', '']);
    expect(asUtf8(bytes).toString()).toBe(end === '\r\n' ? bytes.toString() : TEXT);
  });

  it('may be empty, or a single letter', () => {
    expect([decodeText(Buffer.alloc(0)), decodeText(Buffer.from('a'))]).toEqual(['', 'a']);
  });
});
