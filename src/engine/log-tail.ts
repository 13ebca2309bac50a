/** Reads the end of a container's log, which explains why the container has failed. */
import { logIgnoredError } from '../runtime/ignore-error.js';
import { listSecrets, redactOutput } from '../runtime/text/application-secrets.js';
import type { Engine } from './engine.js';

/** An error message can show this many lines. */
const DEFAULT_LINES = 8;

/** Returns the lines that could be read, redacted. It never rejects, because an error is useful without them. */
export async function readLogTail(engine: Engine, id: string, tail: number = DEFAULT_LINES): Promise<string[]> {
  const lines: string[] = [];
  try {
    const container = await engine.findContainer(id);
    if (!container) return [];
    const secrets = listSecrets(container);
    for await (const { line } of engine.logs(id, { tail })) lines.push(redactOutput(line, secrets));
  } catch (error) {
    logIgnoredError('The container may be gone, or its log driver may not allow reading', error);
  }
  return lines;
}
