/**
 * Without SHELL and HOME, oclif's start reads /etc/passwd, and fails for a user who has no entry there, as containers
 * often have. So they have a value until the command begins: programs that zkd starts do not see it.
 */
const FALLBACKS = { SHELL: '/bin/sh', HOME: '/nonexistent' };
const originalValues = new Map<string, string | undefined>();

export function setAccountFallbacks(): void {
  for (const [name, value] of Object.entries(FALLBACKS)) {
    if (process.env[name]) continue;
    originalValues.set(name, process.env[name]);
    process.env[name] = value;
  }
}

export function restoreAccountVariables(): void {
  for (const [name, original] of originalValues)
    if (original === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = original;
}
