/** Compares version numbers, such as those of ZooKeeper's releases. Pure. */

export const LEADING_NUMBERS = /(?<!\d)(\d+)\.(\d+)(?:\.(\d+))?/;

export const partsOf = (version: string): number[] =>
  (LEADING_NUMBERS.exec(version) ?? [])
    .slice(1)
    .filter((part: string | undefined) => part !== undefined)
    .map(Number);

/** Compares the leading numbers of two versions. Negative if `a` is older; a missing patch release counts as 0. */
export function compareVersions(a: string, b: string): number {
  const left = partsOf(a);
  const right = partsOf(b);
  return [0, 1, 2].map((index) => (left[index] ?? 0) - (right[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
