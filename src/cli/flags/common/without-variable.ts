/**
 * Returns a flag without its environment variable. Use this if existing scripts set that variable for other commands
 * (docs/upgrading.md).
 */
export const withoutVariable = <Flag extends object>(flag: Flag): Flag => ({ ...flag, env: undefined });

export function withoutVariables<Flags extends Readonly<Record<string, object>>>(flags: Flags): Flags {
  return Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, withoutVariable(flag)])) as Flags;
}
