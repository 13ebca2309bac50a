/**
 * Runs a command inside a container and returns its exit code. This takes three engine calls: create, start and
 * inspect. The start call carries the streams. If the command gets input, the connection is upgraded, because in plain
 * HTTP a request ends before its response starts. A command that cannot be started also has a result: Docker 20.10
 * returns exit code 126 and writes the cause to stdout.
 */
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { AttachedExecOptions } from '../container-io.js';
import type { DockerClient } from './client.js';
import { formatEnv } from './containers.js';
import { EngineApiError } from './errors.js';
import { readFrames } from './streams.js';
import type { ExecOptions, ExecResult } from '../engine.js';

export type Exec = ReturnType<DockerClient['getExec']>;

export const createExec = (docker: DockerClient, id: string, options: AttachedExecOptions): Promise<Exec> =>
  docker.getContainer(id).exec({
    Cmd: [...options.command],
    AttachStdin: options.hasInput,
    AttachStdout: true,
    AttachStderr: true,
    Tty: options.terminal !== undefined,
    // Docker before 23 ignores this.
    ConsoleSize: options.terminal && [options.terminal.rows, options.terminal.columns],
    User: options.user,
    Privileged: options.isPrivileged,
    WorkingDir: options.workingDirectory,
    Env: options.env && formatEnv(options.env),
  });

/** Runs a command and waits until it exits. Rejects with the engine's error if the container is not running. */
export async function runExec(
  docker: DockerClient,
  id: string,
  { stdin, ...options }: ExecOptions,
): Promise<ExecResult> {
  const exec = await createExec(docker, id, { ...options, hasInput: stdin !== undefined });
  const output = await exec.start({ Detach: false, Tty: false, hijack: stdin !== undefined });
  if (stdin !== undefined) output.end(stdin);
  const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  for await (const { stream, data } of readFrames(output)) chunks[stream].push(data);
  return {
    exitCode: await waitForExitCode(exec),
    stdout: Buffer.concat(chunks.stdout),
    stderr: Buffer.concat(chunks.stderr),
  };
}

/**
 * Returns the exit code of a command whose output has ended. The engine may record the exit slightly later, so this
 * polls.
 */
export async function waitForExitCode(exec: Exec): Promise<number> {
  const readExitCode = () =>
    exec.inspect().then(({ Running, ExitCode }) => (Running ? undefined : (ExitCode ?? undefined)));
  const exitCode = await retryUntil(readExitCode, { timeoutMs: 5000, intervalMs: 20 });
  if (exitCode !== undefined) return exitCode;
  throw new EngineApiError(500, 'the command closed its output but did not exit');
}
