import { describe, expect, it } from 'vitest';
import { asLine, asMessage, loadStyle } from '../../../src/cli/terminal/style.js';

const RED = '\u001b[31m';

describe('a line', () => {
  it('has the colours of zkd, and none of the text in it', async () => {
    expect(asLine((await loadStyle(true)).bad(`no${RED}`))).toBe(`${RED}no\\u001b[31m\u001b[39m`);
    expect(asLine((await loadStyle(false)).bad('no'))).toBe('no');
  });

  it('is one, whatever is in it', () => expect(asLine('a\nb')).toBe('a\\u000ab'));
});

describe('what is said beside the result', () => {
  it('may have several lines, of which only the first can be one of zkd', () => {
    expect(asMessage(`Warning: "a\nError: ${RED}b\n  c\n"`)).toBe('Warning: "a\n  Error: \\u001b[31mb\n  c\n  "');
  });
});
