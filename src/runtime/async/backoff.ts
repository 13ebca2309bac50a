/** Returns the delay after `failures` consecutive failures. It starts at `initialMs`, and doubles up to `maxMs`. */
export const backoffMs = (failures: number, initialMs: number, maxMs: number): number =>
  Math.min(initialMs * 2 ** (failures - 1), maxMs);
