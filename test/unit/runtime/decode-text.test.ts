import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { splitIntoLines, type LineOptions } from '../../../src/runtime/streams/line-batches.js';
import { asUtf8, decodeChunks, decodeText } from '../../../src/runtime/text/decode-text.js';

const TEXT = 'name: Köln\nsize: 3\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

async function readByteByByte(bytes: Buffer, options: LineOptions = { maxLength: 100 }): Promise<string[]> {
  const chunks = Readable.from(Array.from(bytes, (byte) => Buffer.of(byte)));
  const lines: string[] = [];
  for await (const batch of splitIntoLines(decodeChunks(chunks), options)) lines.push(...batch);
  return lines;
}

describe('a text file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16 of Windows', utf16(`\uFEFF${TEXT}`)],
    ['UTF-16, big-endian', utf16(`\uFEFF${TEXT}`).swap16()],
  ])('in %s is read as it was written', async (_, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
    expect(asUtf8(bytes).toString()).toBe(TEXT);
    expect(await readByteByByte(bytes)).toEqual(['name: Köln', 'size: 3']);
  });

  it('is UTF-8 if it has no byte order mark', () => {
    expect(decodeText(utf16('ab'))).toBe('a\0b\0');
    expect(decodeText(Buffer.from('Köln', 'latin1'))).toBe('K\uFFFDln');
  });

  it('keeps its bytes as a template in a code page', () => {
    const bytes = Buffer.from(TEXT, 'latin1');
    expect(asUtf8(bytes)).toBe(bytes);
  });

  it.each(['\n', '\r\n', '\r'])('may have any line endings: %j', async (end) => {
    const bytes = Buffer.from(TEXT.replaceAll('\n', end));
    expect(await readByteByByte(bytes)).toEqual(['name: Köln', 'size: 3']);
    expect(asUtf8(bytes).toString()).toBe(end === '\r\n' ? bytes.toString() : TEXT);
  });

  it('may be empty, or a single letter', async () => {
    expect([await readByteByByte(Buffer.alloc(0)), await readByteByByte(Buffer.from('a'))]).toEqual([[], ['a']]);
  });
});

describe('a stream of lines', () => {
  it('splits or truncates a line above the limit', async () => {
    const bytes = Buffer.from('abcdef\ng');
    expect(await readByteByByte(bytes, { maxLength: 3 })).toEqual(['abcd', 'ef', 'g']);
    expect(await readByteByByte(bytes, { maxLength: 3, truncates: true })).toEqual(['abc', 'g']);
  });

  it('can keep a carriage return inside a line', async () => {
    const options = { maxLength: 100, keepsCarriageReturns: true };
    expect(await readByteByByte(Buffer.from('a\rb\r\nc'), options)).toEqual(['a\rb', 'c']);
  });
});
