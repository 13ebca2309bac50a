/** Explains a U+FFFD in an argument. Node puts that character in place of all bytes that are not UTF-8. */
import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { CommandContext } from '../command-context.js';
import type { ShellContext } from '../shell/shell-context.js';
import { hasInvalidEscape } from '../shell/words.js';

/** Whether U+FFFD has replaced other bytes, or the user has typed it. */
type Origin = 'replaced' | 'typed' | 'unknown';

const MESSAGES = {
  replaced: 'An argument is not valid UTF-8, so its invalid bytes were replaced with U+FFFD',
  unknown: 'An argument contains U+FFFD, which may have replaced bytes that are not valid UTF-8',
} as const;

/** Returns the warning for arguments that contain U+FFFD, or undefined. It quotes none, as they may be secrets. */
export async function findGarbledArgumentWarning(
  suspects: readonly string[],
  takesData: boolean,
  { env, shell, background }: CommandContext,
): Promise<string | undefined> {
  // The command that has started a background process has already warned about the same arguments.
  if (background) return undefined;
  const origin = shell ? findOriginInLine(shell.line) : await findOriginInProcess(suspects, env);
  if (origin === 'typed') return undefined;
  if (!takesData) return MESSAGES[origin];
  const alternatives = shell ? '--file FILE' : '--file FILE, or - for stdin';
  return `${MESSAGES[origin]}. To store data byte for byte, use ${alternatives}`;
}

function findOriginInLine({ text, number }: ShellContext['line']): Origin {
  if (hasInvalidEscape(text)) return 'replaced';
  // The shell rejects a line of a script that is not UTF-8, but it gets the lines of a terminal already decoded.
  const isFromTerminal = number === undefined;
  return isFromTerminal && text.includes('\uFFFD') ? 'unknown' : 'typed';
}

async function findOriginInProcess(suspects: readonly string[], env: NodeJS.ProcessEnv): Promise<Origin> {
  const originals = await readOriginalArguments();
  if (!originals.every((bytes) => isUtf8(bytes))) return 'replaced';
  // npx, npm and their alternatives run on Node, so they have replaced the bytes before they start zkd.
  if (env['npm_command'] !== undefined || env['npm_execpath'] !== undefined) return 'unknown';
  const hasOriginals = suspects.every((suspect) => originals.some((bytes) => bytes.includes(suspect)));
  return hasOriginals ? 'typed' : 'unknown';
}

/** Returns the bytes of the arguments that follow the script's path. The list is empty on a system without /proc. */
async function readOriginalArguments(): Promise<Buffer[]> {
  const commandLine = await readFile('/proc/self/cmdline', 'latin1').catch(
    ignoreError('Only Linux shows the original arguments', { fallback: '' }),
  );
  const words = commandLine.split('\0').slice(process.execArgv.length + 2);
  return words.map((word) => Buffer.from(word, 'latin1'));
}
