/**
 * Compares two numbers, or two strings by their character codes, for `sort`. It avoids `localeCompare`, which has to
 * load the rules of a language first, at a cost of 15 ms in each process.
 */
export function compare<T extends string | number | bigint>(a: T, b: T): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
