/**
 * Without SHELL and HOME, oclif's start reads /etc/passwd, and fails for a user who has no entry there, as containers
 * often have. So they have a value until the command begins: programs that zkd starts do not see it.
 */
const STAND_INS = { SHELL: '/bin/sh', HOME: '/nonexistent' };
const lent = new Map<string, string | undefined>();

export function setAccountFallbacks(): void {
  for (const [name, value] of Object.entries(STAND_INS)) {
    if (process.env[name]) continue;
    lent.set(name, process.env[name]);
    process.env[name] = value;
  }
}

export function restoreAccountVariables(): void {
  for (const [name, before] of lent)
    if (before === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = before;
}
