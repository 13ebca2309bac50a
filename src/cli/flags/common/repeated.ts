/** Supports flags that can be repeated. */

/**
 * Returns the values of a repeatable flag as a list. If the flag was set by an environment variable, oclif passes a
 * single value, although its types declare a list.
 */
export function repeatedValues<T>(values: readonly T[] | T | undefined): readonly T[] {
  if (values === undefined) return [];
  return Array.isArray(values) ? (values as readonly T[]) : [values as T];
}
