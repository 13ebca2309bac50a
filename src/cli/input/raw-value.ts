/** Reads a flag from a command line that the parser may have rejected. Pure. */

/** Returns the last value of a long flag, or undefined if it has none. */
export function findRawValue(argv: readonly string[], flag: string): string | undefined {
  const prefix = `--${flag}=`;
  const index = argv.findLastIndex((word) => word === `--${flag}` || word.startsWith(prefix));
  const word = argv[index];
  if (word === undefined) return undefined;
  return word.startsWith(prefix) ? word.slice(prefix.length) : argv[index + 1];
}
