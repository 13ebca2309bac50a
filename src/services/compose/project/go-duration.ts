/** Parses the durations of a compose file. Pure. */
const DAY_MS = 86_400_000;
const UNITS_MS: Readonly<Record<string, number>> = {
  w: 7 * DAY_MS,
  d: DAY_MS,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
};

/** Parses a duration such as `1m30s`. Unlike zkd's own durations, it can be 0. Units below a millisecond count as 0. */
export function parseGoDuration(text: string): number {
  const parts = text.matchAll(/(?<![\d.])([\d.]+)([^\d.]+)/g);
  return parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (UNITS_MS[unit] ?? 0), 0);
}
