import { describe, expect, it } from 'vitest';
import { toBashReplies } from '../../../../src/cli/completion/bash-replies.js';
import { unquoteWord } from '../../../../src/cli/completion/shell-words.js';

describe('a word of the line', () => {
  it.each([
    ['/a\\ b', '/a b', ''],
    ['/a\\', '/a', ''],
    ['"/a \\$b\\c', '/a $b\\c', '"'],
    ["/a'b\\$HOME", '/ab\\$HOME', "'"],
    ['~/auth', '/home/a "b/auth', ''],
    ["'~/auth'", '~/auth', ''],
    ['"${HOME}"/$UNSET$(id)`id`', '/home/a "b/$UNSET$(id)`id`', ''],
  ])('%s stands for %s', (word, text, quote) => {
    expect(unquoteWord(word, { HOME: '/home/a "b' })).toEqual({ text, quote });
  });
});

describe('the reply for bash', () => {
  it.each([
    ['/a b*', '/a', '/a', '/a\\ b\\*'],
    ['--root=/a:b c', '--root=/a:', '', 'b\\ c'],
    ['/a $b!c', '"/a', '/a', '/a \\$b"\\!"c'],
    ["/a/'b'", "/a/'", '', "''\\''b'\\'''"],
  ])('completes %s from %s', (candidate, word, replaced, reply) => {
    expect(toBashReplies([candidate], word, replaced)).toEqual([reply]);
  });

  it('keeps a lone backslash out of the common prefix', () => {
    expect(toBashReplies(['/a b', '/a$c'], '/', '/')).toEqual(['/a""\\ b', '/a\\$c']);
  });
});
