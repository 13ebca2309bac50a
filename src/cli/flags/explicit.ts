/** Whether the flag itself was typed: an argument or another flag overrides a variable, but not a typed flag. */
export const isExplicit = (argv: readonly string[], name: string, letter?: string): boolean =>
  argv.some((arg) => arg.split('=')[0] === `--${name}` || (letter !== undefined && arg.startsWith(`-${letter}`)));
