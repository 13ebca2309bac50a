/** The pause after so many failed attempts in a row: it begins at `initialMs`, and doubles up to `maxMs`. */
export const backoffMs = (failures: number, initialMs: number, maxMs: number): number =>
  Math.min(initialMs * 2 ** (failures - 1), maxMs);
