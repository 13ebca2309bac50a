/**
 * Temporary values for SHELL and HOME. Without these variables oclif reads /etc/passwd at startup, and fails for a user
 * who has no entry there, which is common in containers. The values are removed when the command starts, so programs
 * that zkd runs do not see them.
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
  for (const [name, original] of originalValues) {
    if (original === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = original;
  }
}
