/** Checks the variables of a command that makes changes, because the user may have set them for another command. */
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import type { Output } from '../output/output.js';
import type { Invocation, UsedVariable } from './invocation.js';
import { rejectSettingsFile } from './settings-file-guard.js';
import { describeSharedVariable } from './shared-variables.js';

interface VariableCheck {
  readonly invocation: Invocation;
  readonly sharedVariables: readonly UsedVariable[];
  readonly env: NodeJS.ProcessEnv;
  readonly output: Output;
}

/** Rejects the variables that are clearly meant for another command, and reports those that may be. */
export async function checkVariables({ invocation, sharedVariables, env, output }: VariableCheck): Promise<void> {
  const { command, topic } = invocation;
  const file = sharedVariables.find(({ name }) => name === 'ZKD_FILE');
  if (file && topic !== 'cluster') await rejectSettingsFile(file.value, topic);
  for (const variable of sharedVariables) output.printInfo(describeSharedVariable(variable, topic));
  const isDryRunSet = parseBoolean(env['ZKD_DRY_RUN'] ?? '') === true;
  if (isDryRunSet && !invocation.accepts('dry-run'))
    output.printWarning(`ZKD_DRY_RUN has no effect on "zkd ${command}": this is not a dry run`);
}
