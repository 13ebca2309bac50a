/** Lets a flag on the command line override the environment variables of the flags that it cannot be combined with. */

/** The part of a flag's definition used here. */
interface Flag {
  readonly env?: string;
  readonly exclusive?: readonly unknown[];
}

/**
 * Returns the flag definitions. A flag loses its environment variable if it cannot be combined with a flag on the
 * command line. Otherwise oclif would reject the combination. Pure.
 */
export function dropExcludedVariables<Flags extends Readonly<Record<string, Flag>>>(
  flags: Flags,
  isExplicit: (flag: string) => boolean,
): Flags {
  const explicitNames = Object.keys(flags).filter(isExplicit);
  const areExclusive = (a: string, b: string): boolean =>
    Boolean(flags[a]?.exclusive?.includes(b) || flags[b]?.exclusive?.includes(a));
  const isExcluded = (name: string): boolean =>
    !explicitNames.includes(name) && explicitNames.some((explicitName) => areExclusive(name, explicitName));
  return Object.fromEntries(
    Object.entries(flags).map(([name, flag]) => [name, isExcluded(name) ? { ...flag, env: undefined } : flag]),
  ) as Flags;
}
