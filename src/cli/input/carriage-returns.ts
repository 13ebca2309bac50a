/**
 * Removes trailing carriage returns from `ZKD_*` variables. They appear if the variables come from a file with Windows
 * line endings. Modifies `env` in place, because oclif's parser reads `process.env` itself.
 */
export function removeCarriageReturns(env: NodeJS.ProcessEnv): void {
  for (const [name, value] of Object.entries(env))
    if (name.startsWith('ZKD_') && value?.endsWith('\r') === true) env[name] = value.slice(0, -1);
}
