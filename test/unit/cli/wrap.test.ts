import { execFileSync } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatFailure } from '../../../src/cli/failure.js';
import { asLine, asMessage, loadStyle } from '../../../src/cli/terminal/style.js';
import { wrapLine, wrapMessage } from '../../../src/cli/terminal/wrap.js';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';
import { rowsOnScreen } from '../../support/screen.js';

const shown = (line: string, width: number): string[] => rowsOnScreen(wrapLine(line, width), width);

describe('a wrapped line', () => {
  it('continues below its last column', () => {
    expect(shown('warn  disk  the rest needs the whole tree', 30)).toEqual([
      'warn  disk  the rest needs the',
      '            whole tree',
    ]);
  });

  it('keeps a number with its unit', () => {
    expect(shown('verified, 4.6 s', 14)).toEqual(['verified,', '  4.6 s']);
  });

  it('breaks no word that is shorter than a row', async () => {
    const word = fc.stringMatching(/^[a-z/-]{1,19}$/);
    const gap = fc.constantFrom(' ', '  ', ' '.repeat(30));
    const property = fc.property(fc.array(fc.tuple(gap, word)), fc.integer({ min: 20, max: 80 }), (parts, width) => {
      const words = shown(parts.flat().join(''), width).flatMap((row) => row.match(/\S+/g) ?? []);
      expect(words).toEqual(parts.map(([, text]) => text));
    });
    await fc.assert(property);
  });

  it('leaves a longer word to the terminal, and goes on wrapping after it', () => {
    expect(shown('at /0123456789abcd is old', 10)).toEqual(['at /012345', '6789abcd', '  is old']);
  });

  it('is still one command with the same arguments when it is pasted', () => {
    const words = ['/a b c d', "it's a name", '--recursive', '--connect', 'staging:2181'];
    const command = `printf '%s,' ${words.map(asShellWord).join(' ')}`;
    const script = [20, 24, 28, 32].map((width) => wrapLine(command, width)).join('\n');
    expect(execFileSync('sh', ['-c', script], { encoding: 'utf8' })).toBe(`${words.join()},`.repeat(4));
  });

  it('measures wide characters and escapes as displayed, and ignores colours', async () => {
    const style = await loadStyle(true);
    expect(wrapLine('日本語 a\n b', 12)).toBe(`日本語${' '.repeat(8)}a\n b`);
    const coloured = asLine(wrapLine(`${style.bad('one two')} three four`, 13));
    expect(stripVTControlCharacters(coloured)).toBe('one two three  four');
  });
});

it('a wrapped message keeps its own colours, and escapes all others', async () => {
  const style = await loadStyle(true);
  const message = `${style.bad('Error:')} \u001b[2J\nforged`;
  expect(asMessage(wrapMessage(message, 80))).toBe(asMessage(message));
});

it('the first suggestion of a coloured error continues below its start', async () => {
  const failure = { code: 'usage', message: 'No', exitCode: 2, suggestions: ['Do this or that'], details: {} } as const;
  const [, line = ''] = formatFailure(failure, '', await loadStyle(true), 20).split('\n');
  expect(rowsOnScreen(stripVTControlCharacters(line), 20)).toEqual(['Try:   Do this or', '       that']);
});
