/** Rejects a U+FFFD in an argument. Node puts that character in place of all bytes that are not UTF-8. */
import { ZkdError } from '../../errors.js';
import type { ShellContext } from '../shell/shell-context.js';
import { hasInvalidEscape } from '../shell/words.js';

interface CommandInput {
  readonly takesText: boolean;
  /** Whether the character is in the command that zkd would run. */
  readonly isInChild: boolean;
  readonly shell: ShellContext | undefined;
}

/** Throws `usage`, unless a script of the shell has the character itself. It quotes no argument: it may be a secret. */
export function rejectGarbledArgument(input: CommandInput): void {
  if (input.shell && isExact(input.shell.line)) return;
  throw new ZkdError('usage', 'An argument contains U+FFFD, which takes the place of bytes that are not valid UTF-8', {
    suggestions: [describeRemedy(input)],
  });
}

/** The shell rejects a line of a script that is not UTF-8, but it gets the lines of a terminal already decoded. */
const isExact = ({ text, number }: ShellContext['line']): boolean => number !== undefined && !hasInvalidEscape(text);

function describeRemedy({ takesText, isInChild, shell }: CommandInput): string {
  if (takesText) return `To store data byte for byte, use ${shell ? '--file FILE' : '--file FILE, or - for stdin'}`;
  if (isInChild) return 'To pass such bytes to the command, put it in a script';
  return 'Convert the text to UTF-8. For a file with such a name, use a symbolic link';
}
