/**
 * Whether a flag is on the command line, rather than set by a variable. An argument or another flag can override a
 * variable, but not an explicit flag.
 */
export const isExplicit = (argv: readonly string[], name: string, letter?: string): boolean =>
  argv.some((arg) => arg.split('=')[0] === `--${name}` || (letter !== undefined && arg.startsWith(`-${letter}`)));
