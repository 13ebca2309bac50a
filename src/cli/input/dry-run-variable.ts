/** Keeps a command without a dry run from making its change in a script that ZKD_DRY_RUN rehearses. */
import { ZkdError } from '../../errors.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import type { Output } from '../output/output.js';
import type { Invocation } from './invocation.js';

interface ChangingCommand {
  readonly invocation: Invocation;
  readonly env: NodeJS.ProcessEnv;
  readonly output: Output;
  readonly runsUserProgram: boolean;
}

/** Throws `usage` if ZKD_DRY_RUN is set and the command has no dry run, unless it runs a program of the user. */
export function checkDryRunVariable({ invocation, env, output, runsUserProgram }: ChangingCommand): void {
  const value = env['ZKD_DRY_RUN'];
  // A misspelled value must not allow the change.
  if (!value || parseBoolean(value) === false || invocation.accepts('dry-run')) return;
  const { command } = invocation;
  if (runsUserProgram) {
    output.printWarning(`ZKD_DRY_RUN has no effect on "zkd ${command}": this is not a dry run`);
    return;
  }
  throw new ZkdError('usage', `ZKD_DRY_RUN is set, but "zkd ${command}" has no dry run, so nothing was changed`, {
    suggestions: ['To make the change, set ZKD_DRY_RUN=false for this command'],
  });
}
