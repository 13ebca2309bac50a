/** The error that stops a rollout or a restart because an updated replica no longer works. */
import { readLogTail, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { Setback } from '../serving/index.js';

interface SetbackWording {
  /** Completes "has failed since". */
  readonly event: string;
  readonly suggestions: readonly Suggestion[];
}

export async function setbackError(
  engine: Engine,
  setbacks: readonly Setback[],
  { event, suggestions }: SetbackWording,
): Promise<ZkdError> {
  const failures = await Promise.all(
    setbacks.map(async ({ id, container, cause }) => ({ container, cause, log: await readLogTail(engine, id) })),
  );
  const lines = failures.flatMap(({ container, cause, log }) => [
    `Container "${container}" has failed since ${event}: ${cause}`,
    ...log.map((line) => `  | ${line}`),
  ]);
  return new ZkdError('negative', lines.join('\n'), { suggestions, details: { lacking: failures } });
}
