/** Runs the built `zkd`, either as users do, in a child process, or inside this process if that makes no difference. */
import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { runInProcess } from './in-process.js';

export const RUN = fileURLToPath(new URL('../../bin/run.js', import.meta.url));

export interface ZkdResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ZkdOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string | Readable;
  readonly uid?: number;
}

const CLEAN = { ZKD_CLUSTER: undefined, ZKD_CONNECT: undefined, FORCE_COLOR: undefined, NO_COLOR: '1', CI: undefined };

let launcher: readonly string[] = [];

/**
 * Sets a command that wraps every zkd from now on, for example to enter the network of a private engine. An empty
 * command starts zkd directly again.
 */
export function startZkdThrough(command: readonly string[]): void {
  launcher = command;
}

/** Returns whether zkd runs through a wrapper. If so, the test may be unable to reach the published ports. */
export const isZkdElsewhere = (): boolean => launcher.length > 0;

/** Starts zkd and leaves it running. */
export function startZkd(args: readonly string[], options: ZkdOptions & { readonly cwd?: string } = {}) {
  const commandLine = [...launcher, process.execPath, RUN, ...args];
  const [file = process.execPath, ...fileArgs] = commandLine;
  return execa(file, fileArgs, {
    reject: false,
    // As with `docker stop`. zkd may wait for eight seconds until ZooKeeper ends its session.
    forceKillAfterDelay: 10_000,
    env: { ...CLEAN, ...options.env },
    stdin: options.input === undefined ? 'ignore' : 'pipe',
    ...(options.input === undefined ? {} : { input: options.input }),
    ...(options.uid === undefined ? {} : { uid: options.uid }),
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
  });
}

/** Starts a zkd that runs until the end of the test at most. The result can wait for a text on stdout or stderr. */
export function followZkd(
  args: readonly string[],
  options: ZkdOptions = {},
): { readonly child: ReturnType<typeof startZkd>; waitForOutput(text: string): Promise<void> } {
  const child = startZkd(args, options);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  onTestFinished(async () => {
    child.kill();
    await child;
  });
  return { child, waitForOutput: async (text) => await expect.poll(() => output, { timeout: 60_000 }).toContain(text) };
}

interface Ended {
  readonly exitCode?: number;
  readonly signal?: NodeJS.Signals;
  readonly stdout: unknown;
  readonly stderr: unknown;
}

/** Returns the exit code and the output of a finished zkd process. */
export function resultOf({ exitCode, signal, stdout, stderr }: Ended): ZkdResult {
  return {
    exitCode: exitCode ?? (signal === undefined ? -1 : 128 + constants.signals[signal]),
    stdout: text(stdout),
    stderr: text(stderr),
  };
}

const text = (output: unknown): string => (typeof output === 'string' ? withoutTestEngine(output) : '');

/** Removes the engine of the whole test from suggestions, so that they are the same on every engine. */
function withoutTestEngine(output: string): string {
  const host = process.env['DOCKER_HOST'];
  if (!host) return output;
  return output.replaceAll(` --docker-host ${host}`, '').replaceAll(`docker --host ${host} `, 'docker ');
}

/** The commands that start programs with inherited streams, which requires a real process. */
const STARTS_PROGRAMS = ['lock run', 'leader run', 'config exec', 'config render', 'znode watch', 'znode edit'];

/**
 * Runs zkd to completion, inside this process if that makes no difference. If a signal kills it, the exit code is 128
 * plus the signal's number.
 */
export async function zkd(args: readonly string[], options: ZkdOptions = {}): Promise<ZkdResult> {
  // Another user or another PATH needs a real process, because programs are looked up in the process's own PATH.
  const needsOwnProcess = options.uid !== undefined || options.env?.['PATH'] !== undefined;
  const isProcess = isZkdElsewhere() || needsOwnProcess || STARTS_PROGRAMS.includes(args.slice(0, 2).join(' '));
  if (isProcess) return resultOf(await startZkd(args, options));
  return resultOf(await runInProcess(args, { ...process.env, ...CLEAN, ...options.env }, options.input));
}
