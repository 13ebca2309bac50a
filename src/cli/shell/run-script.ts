/** Runs piped input. */
import { ZkdError } from '../../errors.js';
import { unlessAborted, type Interruption } from '../../runtime/process/interruption.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';
import type { Interpreter, Line } from './interpreter.js';
import { readAhead, type EarlyRead } from './read-ahead.js';
import { decodeLine, readLineBatches } from './script-lines.js';
import type { ShellSession } from './shell-session.js';

export interface ScriptOptions {
  readonly input: InputChunks;
  readonly interpreter: Interpreter;
  readonly session: ShellSession;
  readonly interruption: Interruption;
  readonly abandonment: AbortSignal;
  readonly printError: (text: string) => void;
}

/** Runs the lines up to the first that fails, and returns its exit code, or 0. */
export async function runScript(options: ScriptOptions): Promise<number> {
  const { interpreter, session, interruption, abandonment } = options;
  const batches = readLineBatches(options.input);
  let number = 0;
  for (;;) {
    const batch = await unlessAborted(batches.next(), interruption.signal);
    if (batch.done) break;
    let earlyReads: EarlyRead[] = [];
    for (const [index, bytes] of batch.value.entries()) {
      interruption.signal.throwIfAborted();
      number += 1;
      if (earlyReads.length === 0 && session.connected)
        earlyReads = readAhead(session.connected, interpreter.state.currentPath, batch.value, index);
      const line: Line = { text: '', number, earlyRead: earlyReads.shift(), interruption, abandonment };
      const exitCode = await runLine(bytes, line, options);
      if (exitCode !== 0) reportStop(number, exitCode, options);
      if (exitCode !== 0 || interpreter.state.hasExited) return exitCode;
    }
  }
  // The script may have held ephemeral znodes until its input ended.
  const loss = session.takeLoss();
  return loss ? interpreter.fail({ text: '', interruption, abandonment }, loss) : 0;
}

function runLine(bytes: Buffer, line: Line, { interpreter, session }: ScriptOptions): Promise<number> {
  try {
    const loss = session.takeLoss();
    if (loss) throw loss;
    const text = decodeLine(bytes);
    if (interpreter.stdout.isBroken && text.trim() !== '')
      throw new ZkdError('failure', 'Cannot run the line: stdout was closed');
    return interpreter.run({ ...line, text });
  } catch (error) {
    return interpreter.fail(line, error);
  }
}

function reportStop(number: number, exitCode: number, { session, printError }: ScriptOptions): void {
  const loss = session.takeLoss();
  if (loss) printError(loss.message);
  printError(`The script stopped at line ${number} with exit code ${exitCode}`);
}
