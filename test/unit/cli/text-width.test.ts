import stringWidth from 'string-width';
import { expect, it } from 'vitest';
import { asLine, PLAIN_STYLE } from '../../../src/cli/terminal/style.js';
import { tableParts } from '../../../src/cli/terminal/table.js';
import { measureSimpleText, measureText } from '../../../src/cli/terminal/text-width.js';

const simpleCharacters = Array.from({ length: 0x1_00_00 }, (_, code) => String.fromCharCode(code))
  .filter((character) => measureSimpleText(character) !== undefined)
  .join('');

it('text that is measured without the library has the width that the library reports', () => {
  const text = `\u001B[32m${simpleCharacters}\u001B[39m`;
  expect(simpleCharacters).toContain('…');
  expect(measureSimpleText(text)).toBe(stringWidth(text));
});

it.each([
  ['日本語', 6],
  ['e\u0301', 1],
  ['\u001B[1m👍\u001B[22m', 2],
])('%j takes %i columns', (text, width) => {
  expect(measureText(text)).toBe(width);
});

it.each([
  ['Thai', 'ที่นี่คือชื่อ'],
  ['Hindi', 'नमस्ते दुनिया'],
  ['Japanese', '日本語の名前'],
  ['simple', `<${simpleCharacters.replace('\\', '')}>`],
])('a table does not cut off %s text', (_, name) => {
  const layout = { style: PLAIN_STYLE, width: Infinity, omitsTitles: true };
  const lines = [...tableParts([{ title: 'A' }, { title: 'B' }], [[[name, 'end']]], layout)].flat();
  expect(lines.map(asLine)).toEqual([`${name}  end`]);
});
