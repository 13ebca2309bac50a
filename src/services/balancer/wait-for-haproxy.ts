/** Waits until HAProxy responds in a container that has just been started. */
import { readLogTail, type Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findCustomLineError } from './model/custom-lines.js';
import { readHaproxyState } from './haproxy/inside.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

export interface WaitOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const POLL_INTERVAL_MS = 50;
/** The number of log lines to read. HAProxy 3 logs nine lines for each failed start. */
const LOG_TAIL_LINES = 20;

/**
 * Waits until HAProxy responds. Rejects with `timeout`, or with `failure` as soon as HAProxy has exited; both errors
 * include a line of its log. Rejects with `usage` if HAProxy reports an error in a custom line of `configuration`.
 */
export async function waitForHaproxy(
  engine: Engine,
  name: string,
  id: string,
  { timeoutMs, signal }: WaitOptions,
  configuration = '',
): Promise<void> {
  const explainExit = async (cause: unknown): Promise<ZkdError> => {
    const lines = await readLogTail(engine, id, LOG_TAIL_LINES);
    const message = `HAProxy of balancer "${name}" exited right after starting: ${selectErrorLine(lines)}`;
    return (
      findCustomLineError(lines.join('\n'), configuration) ??
      new ZkdError('failure', message, { cause, details: { balancer: name } })
    );
  };
  const isResponding = async (): Promise<boolean> => {
    try {
      const { running } = await readHaproxyState(engine, id);
      return running !== undefined;
    } catch (error) {
      // An exit can interrupt the command at any stage, and the engine has another error for each.
      if (await hasExited(engine, id)) throw await explainExit(error);
      if (hasReason(error, 'not-running', 'no-answer')) return false;
      throw error;
    }
  };
  if (await waitUntil(isResponding, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal })) return;
  const errorLine = selectErrorLine(await readLogTail(engine, id, LOG_TAIL_LINES));
  const message = `HAProxy of balancer "${name}" did not respond within ${timeoutMs / 1000} s: ${errorLine}`;
  throw new ZkdError('timeout', message, { suggestions: [cmd`docker logs ${name}`], details: { balancer: name } });
}

async function hasExited(engine: Engine, id: string): Promise<boolean> {
  const found = await engine.findContainer(id);
  return found === undefined || found.state === 'exited' || found.state === 'dead' || found.restarts > 0;
}

const selectErrorLine = (lines: readonly string[]): string =>
  lines.find((line) => line.includes('ALERT')) ?? lines.at(-1) ?? 'its log is empty';
