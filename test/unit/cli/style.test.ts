import { describe, expect, it } from 'vitest';
import { asLine, asMessage, loadStyle } from '../../../src/cli/terminal/style.js';

const RED = '\u001b[31m';

describe('a line', () => {
  it("keeps zkd's colours, and escapes those in the text", async () => {
    expect(asLine((await loadStyle(true)).bad(`no${RED}`))).toBe(`${RED}no\\u001b[31m\u001b[39m`);
    expect(asLine((await loadStyle(false)).bad('no'))).toBe('no');
  });

  it('stays one line, whatever it contains', () => expect(asLine('a\nb')).toBe('a\\u000ab'));
});

describe('a message on stderr', () => {
  it('indents all lines but the first, so that they cannot imitate a message of zkd', () => {
    expect(asMessage(`Warning: "a\nError: ${RED}b\n  c\n"`)).toBe('Warning: "a\n  Error: \\u001b[31mb\n  c\n  "');
  });
});
