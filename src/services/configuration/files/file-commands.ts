/**
 * Runs the commands for a rendered file: the check before the file is put in place, and the notification afterwards.
 */
import { readFile } from 'node:fs/promises';
import { messageOf, ZkdError } from '../../../errors.js';
import { runHook, type HookExit, type HookLimits } from '../../../runtime/process/run-hook.js';

export interface FileCommand extends Omit<HookLimits, 'flag'> {
  /** A shell command; the variable `ZKD_RENDERED` contains the file's path. */
  readonly command: string;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

/** Runs the `--check` command, with its output on stderr. Rejects with `refused` unless it exits with 0. */
export async function checkFile(file: string, target: string, request: FileCommand): Promise<void> {
  const { exitCode, problem } = await runFileCommand('--check', file, request);
  if (exitCode === 0) return;
  throw new ZkdError('refused', `"${target}" was not changed: the --check command ${problem}`, {
    details: { file: target, checkExitCode: exitCode, override: null },
  });
}

/** Runs the `--exec` command. Rejects with `partial` unless it exits with 0. */
export async function runReloadCommand(file: string, request: FileCommand): Promise<void> {
  const { exitCode, problem } = await runFileCommand('--exec', file, request);
  if (exitCode !== 0) throw reloadFailedError(file, `the --exec command ${problem}`, { exitCode });
}

/** Sends a signal to the process whose id is in a file. Rejects with `partial` if that fails. */
export async function sendReloadSignal(
  file: string,
  { name, pidFile }: { readonly name: NodeJS.Signals; readonly pidFile: string },
): Promise<void> {
  try {
    const pid = Number((await readFile(pidFile, 'utf8')).trim());
    // Other numbers would signal process groups or all processes.
    if (!Number.isInteger(pid) || pid < 1) throw new Error(`"${pidFile}" does not contain a process id`);
    process.kill(pid, name);
  } catch (error) {
    throw reloadFailedError(file, `${name} was not sent: ${messageOf(error)}`, { signal: name });
  }
}

async function runFileCommand(
  flag: string,
  file: string,
  { command, env, ...options }: FileCommand,
): Promise<HookExit> {
  options.signal.throwIfAborted();
  const exit = await runHook(command, {
    ...options,
    flag,
    env: { ...env, ZKD_RENDERED: file },
    isOutputOnStderr: true,
  });
  options.signal.throwIfAborted();
  return exit;
}

function reloadFailedError(file: string, reason: string, details: Readonly<Record<string, unknown>>): ZkdError {
  return new ZkdError('partial', `"${file}" was written, but ${reason}`, {
    details: { file, ...details },
    suggestions: ['Run the same command again to retry this step, even if the file has not changed'],
  });
}
