import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asShellWord, formatJson, escapeField, isOneLine, escapeLine } from '../../../src/runtime/text/encode-text.js';

describe('untrusted text', () => {
  it('is unchanged if it is harmless', () => {
    const text = 'Grüße, 日本語 \u{1F433} e\u0301\t~';
    expect([escapeLine(text), isOneLine(text)]).toEqual([text, true]);
  });

  it.each([
    ['a line break', 'a\r\nb', 'a\\u000d\\u000ab'],
    ['an escape sequence', '\u001b[2J\u009b1m', '\\u001b[2J\\u009b1m'],
    ['a line separator', 'a\u2028b\u0085c', 'a\\u2028b\\u0085c'],
    ['another direction of writing', '\u202egnp.exe', '\\u202egnp.exe'],
  ])('has %s escaped on a line', (_, text, line) => {
    expect([escapeLine(text), isOneLine(text)]).toEqual([line, false]);
  });

  it('cannot end a tab-separated field', () => expect(escapeField('a\tb')).toBe('a\\u0009b'));

  it('becomes one shell word', () => {
    expect(['/app/a-1', 'a b', "it's; $(id)", '', 'a\nb'].map(asShellWord)).toEqual([
      '/app/a-1',
      "'a b'",
      `'it'\\''s; $(id)'`,
      "''",
      "$'a\\012b'",
    ]);
  });

  it('is escaped in JSON, and parses back unchanged', async () => {
    await fc.assert(
      fc.property(fc.uint16Array(), (codes) => {
        const text = String.fromCharCode(...codes);
        const json = formatJson({ [text]: text });
        expect([JSON.parse(json), isOneLine(json)]).toEqual([{ [text]: text }, true]);
      }),
    );
  });
});
