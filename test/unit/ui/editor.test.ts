/** The pure parts of the editor and of the diff. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareTexts } from '../../../src/ui/page/diff-rows.js';
import { describeProblem, findProblem } from '../../../src/ui/page/editor/chunk/validate.js';
import { decode, encode, isLossless } from '../../../src/ui/page/editor/encodings.js';
import { detectLanguage } from '../../../src/runtime/text/languages.js';
import { toEditorText, toStoredText } from '../../../src/ui/page/editor/line-endings.js';

const anyText = fc.string({ unit: fc.constantFrom('a', 'b', '\r', '\n', '\r\n', '\0'), maxLength: 20 });

describe('line endings and the byte order mark', () => {
  it.each([
    ['a\r\nb\r\n', 'a\nnew\nb\n', 'a\r\nnew\r\nb\r\n'],
    ['\uFEFFa\nb', 'a\nc', '\uFEFFa\nc'],
    ['a\nb\r\nc\nd\n', 'new\na\nB\nc\nd\n', 'new\na\nB\r\nc\nd\n'],
    ['a\nb\r\nc\n', 'b\nc\n', 'b\r\nc\n'],
  ])('of %j are kept in the edit %j', (original, edited, stored) => {
    expect(toStoredText(edited, original)).toBe(stored);
  });

  it('change neither an unedited text nor the lines of an edited one', async () => {
    await fc.assert(
      fc.property(anyText, anyText.map(toEditorText), (original, edited) => {
        expect(toStoredText(toEditorText(original), original)).toBe(original);
        expect(toEditorText(toStoredText(edited, original))).toBe(edited);
      }),
      { numRuns: 1000 },
    );
  });
});

describe('an encoding', () => {
  it.each([
    ['Latin-1', 'é\x80', 'e980'],
    ['Shift_JIS', '日本ｱ', '93fa967bb1'],
    ['EUC-KR', '한', 'c7d1'],
    ['UTF-16BE', '\uFEFFa', 'feff0061'],
  ] as const)('%s writes and reads %j', (encoding, text, hex) => {
    const bytes = Uint8Array.from(Buffer.from(hex, 'hex'));
    expect(encode(text, encoding)).toEqual({ bytes });
    expect(decode(bytes, encoding)).toBe(text);
  });

  it('is not lossless for a truncated character, or for the second code of a character', () => {
    expect(isLossless(Buffer.from('93fa96', 'hex'), 'Shift_JIS')).toBe(false);
    expect(isLossless(Buffer.from('ed40', 'hex'), 'Shift_JIS')).toBe(false);
  });
});

describe('the language', () => {
  it.each([
    ['app.yml', '{}', 'YAML'],
    ['state', '{"leader":', 'JSON'],
    ['ids', '[1,2]', 'JSON'],
    ['managed-schema', '<?xml version="1.0"?>', 'XML'],
    ['config', '# a comment\nserver.1=zk1:2888', 'Properties'],
    ['config', 'server:\n  port: 1', 'YAML'],
    ['config', '[section]\na=1', 'Plain text'],
    ['token', 'YWJjZA==', 'Plain text'],
    ['url', 'http://host:80/?a=1', 'Plain text'],
  ])('of %s with %j is %s', (name, text, language) => {
    expect(detectLanguage(name, text)).toBe(language);
  });

  it.each([
    ['JSON', '{\n"a": 1,\n}', 'line 3'],
    ['YAML', 'a: 1\n---\nb: 1\nb: 2', 'line 4'],
    ['YAML', 'a: 1\n b: 2', 'line 1'],
    ['XML', '<a>😀\n<b></a>', 'line 2'],
    ['Properties', 'a=1\npath=C:\\users', 'line 2, column 8'],
  ] as const)('%s rejects %j at %s', (language, text, position) => {
    const problem = findProblem(text, language);
    expect(problem && describeProblem(text, problem)).toContain(position);
  });

  it.each([
    ['YAML', 'a: !Ref x\n---\na: 2'],
    ['XML', '<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>'],
    ['Properties', '# C:\\users\na=\\u00e9 C:\\\\users'],
    ['JSON', ''],
  ] as const)('%s accepts %j', (language, text) => {
    expect(findProblem(text, language)).toBeUndefined();
  });
});

describe('a diff', () => {
  const listMarked = (before: string, after: string): string[] =>
    compareTexts(before, after)
      .rows.flatMap((row) => (row.kind === 'gap' ? [] : row.segments))
      .flatMap(({ text, isChanged }) => (isChanged ? [text] : []));

  it('marks the changed words of a long line, and a changed line ending', () => {
    const filler = '"key":1,'.repeat(10_000);
    expect(listMarked(`${filler}old,${filler}1`, `${filler}new,${filler}2`)).toEqual(['old', '1', 'new', '2']);
    expect(listMarked('a\r\n', 'a\n')).toEqual(['\r']);
  });

  it('leaves out unchanged lines, and numbers the others', () => {
    const lines = 'same\n'.repeat(10);
    const { rows } = compareTexts(`${lines}old\n${lines}`, `${lines}new\n${lines}`);
    const labels = rows.map((row) => (row.kind === 'gap' ? `${row.count} more` : row.number));
    expect(labels).toEqual(['7 more', 8, 9, 10, 11, 11, 12, 13, 14, '7 more']);
  });

  it('reports that it has given up on too many changes', () => {
    expect(compareTexts('a\n'.repeat(2000), 'b\n'.repeat(2000)).isMinimal).toBe(false);
  });
});
