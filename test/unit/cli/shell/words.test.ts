import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { escapeInWord, splitWords } from '../../../../src/cli/shell/words.js';
import { asShellWord } from '../../../../src/runtime/text/encode-text.js';

const textsOf = (line: string): string[] => splitWords(line).map(({ text }) => text);

describe('splitWords', () => {
  it.each([
    ['  get\t/a  ', ['get', '/a']],
    [`a\\ b 'c d' "e \\"f\\"" g'h'"i" ''`, ['a b', 'c d', 'e "f"', 'ghi', '']],
    ['$HOME ~ * `id` $(id) a;b', ['$HOME', '~', '*', '`id`', '$(id)', 'a;b']],
    ['#get', []],
    ["a #b '#' # it's a comment", ['a', '#b', '#']],
    ["$'a\\nb' c\\", ['a\nb', 'c\\']],
  ])('splits %s', (line, words) => {
    expect(textsOf(line)).toEqual(words);
  });

  it('reads what suggestions and Tab write', async () => {
    const text = fc.string({ minLength: 1, unit: fc.constantFrom(...Array.from('a \'"\\$#é\u202E')) });
    await fc.assert(
      fc.property(text, fc.constantFrom('' as const, "'" as const, '"' as const), (word, quote) => {
        expect(textsOf(`get ${asShellWord(word)} ${quote}${escapeInWord(word, quote)}${quote}`)).toEqual([
          'get',
          word,
          word,
        ]);
      }),
    );
  });
});
