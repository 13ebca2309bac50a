/**
 * Runs a command line in a container with its shell. Without a shell, the line is split into words and run directly.
 */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { waitAtMost } from '../../runtime/async/within.js';

export interface InsideRequest {
  readonly containerId: string;
  readonly timeoutMs: number;
}

export interface InsideEnd {
  readonly exitCode: number;
  /** The end of its output, with both streams combined. */
  readonly output: string;
}

/** Characters that only a shell interprets. */
const SHELL_SIGNS = /[|&;<>()$`\\"'*?[\]#~=%{}!\n]/;
const OUTPUT_KEPT = 4000;

/**
 * Runs the command until it ends, as the container's own user. Rejects with `timeout` if it does not end in time (it is
 * killed then), with `failure` if it cannot be started, and with the engine's `not-running` or `no-such-container`.
 */
export async function runInside(engine: Engine, line: string, request: InsideRequest): Promise<InsideEnd> {
  const byShell = await run(engine, ['sh', '-c', line], request);
  if (byShell.startError === null) return byShell;
  if (SHELL_SIGNS.test(line)) throw notStarted(line, 'the command needs a shell, and the container has none');
  const byItself = await run(engine, line.trim().split(/\s+/), request);
  if (byItself.startError === null) return byItself;
  throw notStarted(line, byItself.startError);
}

async function run(
  engine: Engine,
  command: readonly string[],
  { containerId, timeoutMs }: InsideRequest,
): Promise<InsideEnd & { readonly startError: string | null }> {
  const exec = await engine.attachExec(containerId, { command, hasInput: false });
  let output = '';
  const ended = async (): Promise<InsideEnd & { readonly startError: string | null }> => {
    for await (const { data } of exec.output) output = `${output}${data.toString()}`.slice(-OUTPUT_KEPT);
    return { ...(await exec.end()), output: output.trim() };
  };
  try {
    const end = await waitAtMost(timeoutMs, ended());
    if (end) return end;
    await exec.signal('KILL');
  } finally {
    exec.close();
  }
  throw new ZkdError(
    'timeout',
    `"${command.at(-1) ?? ''}" did not end within ${formatDurationMs(timeoutMs)} inside the container`,
  );
}

const notStarted = (line: string, why: string): ZkdError =>
  new ZkdError('failure', `"${line}" cannot be run inside the container: ${why}`);
