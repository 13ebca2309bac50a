/** Follows a page of the manual in a real terminal, as a reader would, and compares the output with the page. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { ZKD } from '../machines/machine.js';
import { linesOnScreen } from '../screen.js';
import { parseCodeBlocks } from './manual-section.js';

export interface Step {
  readonly command: string;
  /** The output that the page shows for the command. */
  readonly shown: readonly string[];
  /** What the test does before the command runs. */
  readonly before?: () => Promise<void>;
}

interface Outcome {
  readonly exitCode: number;
  readonly lines: readonly string[];
}

/** A job in the background can write after the prompt, so the prompt need not end the output. */
const PROMPT = /<exit (\d+)>/;
const STEP_TIMEOUT_MS = 120_000;
/** Commands that are repeated, because their output can lag behind an election or an event of the engine. */
const REPEATABLE = /^zkd \w+ (ls|status)\b/;

function stepsOfBlock(language: string, block: string): Step[] {
  const separator = language === 'sh' ? /\n/ : /^\$ /m;
  return block
    .replaceAll(/\\\n */g, '')
    .split(separator)
    .filter((text) => text !== '')
    .map((text) => {
      const [command = '', ...output] = text.split('\n');
      return { command, shown: output.filter((line) => line !== '' && line !== '...') };
    });
}

/** Returns the commands of all `sh` and `console` blocks. A line with `...` stands for output that is left out. */
export const readSteps = (markdown: string): Step[] =>
  parseCodeBlocks(markdown)
    .filter(({ language }) => ['sh', 'console'].includes(language))
    .flatMap(({ language, code }) => stepsOfBlock(language, code));

/** Removes what differs between two runs: numbers, ids, durations, roles, images, hosts and column widths. */
const withoutVariableParts = (line: string): string =>
  line
    .replace(/, \S*zookeeper\S*$/, ', image')
    .replaceAll(/\S+ pid /g, 'host pid ')
    .replaceAll(/\b[\da-f]{12,}\b|\b0x[\da-f]+\b|\d+(\.\d+)?( ?(ms|s)\b)?/g, '0')
    .replaceAll(/\b(leader|follower)\b/g, 'role')
    .replaceAll(/\s+/g, ' ')
    .trim();

function findMissingLines({ shown }: Step, { lines }: Outcome): string[] {
  const actual = lines.map(withoutVariableParts);
  return shown.filter((line) => !actual.includes(withoutVariableParts(line)));
}

/** Starts bash on a terminal for the current test. Returns a function that runs one command in it. */
async function openTerminal(env: Readonly<Record<string, string>>): Promise<(command: string) => Promise<Outcome>> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-manual-'));
  await writeFile(join(folder, 'zkd'), `#!/bin/sh\nexec ${ZKD} "$@"\n`, { mode: 0o755 });
  const bash = `stty -echo cols 120 rows 50; PS1='<exit $?>' exec bash --norc --noediting +o history`;
  const readersEnv = {
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    TERM: 'xterm',
    CI: undefined,
    NO_COLOR: undefined,
  };
  const terminal = execa('script', ['-qec', bash, '/dev/null'], {
    cwd: folder,
    env: { ...readersEnv, ...env },
    reject: false,
  });
  let output = '';
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  onTestFinished(async () => {
    // This closes the terminal, and bash passes the hangup on to its jobs.
    terminal.kill('SIGKILL');
    await terminal;
    await rm(folder, { recursive: true, force: true });
  });
  const waitForPrompt = () => expect.poll(() => output, { timeout: STEP_TIMEOUT_MS, interval: 20 }).toMatch(PROMPT);
  await waitForPrompt();
  return async (command) => {
    output = '';
    terminal.stdin.write(`${command}\n`);
    await waitForPrompt();
    return { exitCode: Number(PROMPT.exec(output)?.[1]), lines: linesOnScreen(output.replace(PROMPT, '')) };
  };
}

/** If the page runs the command that zkd has just suggested, returns it with the values of this run. */
function asSuggested(command: string, previous: Outcome | undefined): string {
  const suggestion = previous?.lines.map((line) => /^next: (.*)/.exec(line)?.[1]).find(Boolean);
  if (suggestion === undefined) return command;
  const isSuggested = withoutVariableParts(command).startsWith(withoutVariableParts(suggestion));
  const addedWords = command.split(' ').slice(suggestion.split(' ').length);
  return isSuggested ? [suggestion, ...addedWords].join(' ') : command;
}

/** Runs the steps, and checks that each prints what the page shows. Returns the commands that did not exit with 0. */
export async function followSteps(steps: readonly Step[], env: Readonly<Record<string, string>>): Promise<string[]> {
  const run = await openTerminal(env);
  const failures: string[] = [];
  let previous: Outcome | undefined;
  for (const step of steps) {
    await step.before?.();
    const command = asSuggested(step.command, previous);
    const deadline = Date.now() + (REPEATABLE.test(command) ? STEP_TIMEOUT_MS / 4 : 0);
    let outcome = await run(command);
    while (findMissingLines(step, outcome).length > 0 && Date.now() < deadline) outcome = await run(command);
    expect(findMissingLines(step, outcome), [`$ ${command}`, ...outcome.lines].join('\n')).toEqual([]);
    if (outcome.exitCode !== 0) failures.push(`${command}: exit ${outcome.exitCode}\n${outcome.lines.join('\n')}`);
    previous = outcome;
  }
  return failures;
}
