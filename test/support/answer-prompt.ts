/** Runs the built command on a real terminal, and answers its prompt. Requires `script` from util-linux. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { asShellWord } from '../../src/runtime/text/encode-text.js';

const ZKD = fileURLToPath(new URL('../../bin/run.js', import.meta.url));

/** Calls `answer` while the prompt is open, and types what it returns. */
export async function answerPrompt(
  argv: readonly string[],
  answer: () => Promise<string>,
): Promise<{ readonly exitCode: number | null; readonly screen: string }> {
  const command = [process.execPath, ZKD, ...argv].map(asShellWord).join(' ');
  const env = { ...process.env, TERM: 'xterm' };
  const child = spawn('script', ['-qec', `stty cols 200; ${command}`, '/dev/null'], { env });
  const closed = once(child, 'close');
  let screen = '';
  const prompted = new Promise<void>((resolve) => {
    child.stdout.on('data', (chunk: Buffer) => {
      screen += chunk.toString();
      if (/y\/N|to confirm:/.test(screen)) resolve();
    });
  });
  try {
    await Promise.race([prompted, closed]);
    if (child.exitCode === null) child.stdin.write(`${await answer()}\r`);
    await closed;
    return { exitCode: child.exitCode, screen: stripVTControlCharacters(screen) };
  } finally {
    child.kill();
  }
}
