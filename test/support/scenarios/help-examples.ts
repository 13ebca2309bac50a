/**
 * Runs the help examples as users do, in a folder with the files and programs that they refer to. Only lines that need
 * a shell get one. Others are split into arguments here, which saves most examples a shell and a process.
 */
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect } from 'vitest';
import { ZKD } from '../machines/machine.js';
import { resultOf, startZkd, zkd } from '../zkd.js';

interface Manifest {
  readonly commands: Readonly<Record<string, { readonly examples?: readonly { readonly command: string }[] }>>;
}

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const manifest = JSON.parse(await readFile(join(ROOT, 'oclif.manifest.json'), 'utf8')) as Manifest;
/** Matches a line whose only shell syntax is single quotes. */
const PLAIN = /^zkd( +('[^']*'|[\w./:@=,+-])+)+$/;

/** Replaces the names of the ensembles in an example of a cluster command. */
export const withNames = (example: string, own: (name: string) => string): string =>
  example.replace(/\b(zk|dev|large|ci|big)\b(?!\.)/g, (name) => own(name));

export const commandsWithExamples = (ids: RegExp): string[] =>
  Object.keys(manifest.commands).filter((id) => ids.test(id));

/** Returns the examples in the help of a command, and expects at least two. */
export function examplesOf(id: string): string[] {
  const examples = (manifest.commands[id]?.examples ?? []).map(({ command }) =>
    command.replaceAll('<%= config.bin %>', 'zkd'),
  );
  expect(examples.length, id).toBeGreaterThanOrEqual(2);
  return examples;
}

function wordsOf(line: string): string[] | undefined {
  if (!PLAIN.test(line)) return undefined;
  return (line.match(/('[^']*'|[^\s'])+/g) ?? []).slice(1).map((word) => word.replaceAll("'", ''));
}

export interface ExampleResult {
  readonly exitCode: number | undefined;
  readonly stdout: string;
  /** Both stdout and stderr. */
  readonly output: string;
}

export interface Running {
  /** Resolves when the output matches the pattern. */
  waitFor(pattern: RegExp): Promise<void>;
  kill(signal: NodeJS.Signals): void;
  readonly end: Promise<ExampleResult>;
}

export interface ExampleRunner {
  readonly folder: string;
  type(line: string): Promise<ExampleResult>;
  /** Starts a command that runs until it is stopped. */
  start(line: string): Running;
  /** Starts a command, and presses Ctrl-C once its output matches the pattern. */
  interrupt(line: string, pattern: RegExp): Promise<ExampleResult>;
}

/**
 * Creates the folder for the examples of a test file. `env` is called for each command. `scripts` maps the names of
 * additional programs to their shell code.
 */
export function useExampleRunner(
  env: () => Readonly<Record<string, string>>,
  scripts: Readonly<Record<string, string>> = {},
): ExampleRunner {
  const before = { folder: process.cwd(), path: process.env['PATH'] };
  let folder = '';
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-examples-'));
    for (const [name, line] of Object.entries({
      zkd: `exec ${ZKD} "$@"`,
      ...scripts,
    })) {
      await writeFile(join(folder, name), `#!/bin/sh\n${line}\n`);
      await chmod(join(folder, name), 0o755);
    }
    // The examples use relative paths, and look for their programs in PATH.
    process.chdir(folder);
    process.env['PATH'] = `${folder}:${before.path ?? ''}`;
  });
  afterAll(async () => {
    process.chdir(before.folder);
    process.env['PATH'] = before.path;
    await rm(folder, { recursive: true, force: true });
  });
  const allEnv = () => ({ NO_COLOR: '1', ...env() });
  // The shell gets its own process group, so that Ctrl-C reaches everything that the line has started.
  const shell = (line: string) =>
    execa('bash', ['-o', 'pipefail', '-c', line], { reject: false, stdin: 'ignore', env: allEnv(), detached: true });
  const typing: ExampleRunner = {
    get folder() {
      return folder;
    },
    async interrupt(line, pattern) {
      const running = typing.start(line);
      await running.waitFor(pattern);
      running.kill('SIGINT');
      return running.end;
    },
    async type(line) {
      const words = wordsOf(line);
      const { exitCode, stdout, stderr } = await (words ? zkd(words, { env: allEnv() }) : shell(line));
      return { exitCode, stdout, output: [stdout, stderr].filter(Boolean).join('\n') };
    },
    start(line) {
      const words = wordsOf(line);
      const child = words ? startZkd(words, { env: allEnv() }) : shell(line);
      let output = '';
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
      return {
        waitFor: (pattern) => expect.poll(() => output, { timeout: 60_000, interval: 20 }).toMatch(pattern),
        kill(signal) {
          if (words) child.kill(signal);
          else process.kill(-(child.pid ?? 0), signal);
        },
        end: child.then((end) => ({ ...resultOf(end), output })),
      };
    },
  };
  return typing;
}
