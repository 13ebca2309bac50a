/** Supports flags that can be repeated. */

/**
 * Returns the values of a repeatable flag as a list. From an environment variable oclif passes a single value instead
 * of a list, contrary to its types.
 */
export function repeatedValues<T>(values: readonly T[] | T | undefined): readonly T[] {
  if (values === undefined) return [];
  return Array.isArray(values) ? (values as readonly T[]) : [values as T];
}
