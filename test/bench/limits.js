// The limit of each row is a ratio just above the one that was last accepted, so a row above it is a regression.
import { readFileSync, writeFileSync } from 'node:fs';

const FILE = new URL('limits.json', import.meta.url);
/** How far a limit lies above the measured ratio. It leaves room for the variation between runs. */
const MARGIN = 1.2;
/** The margin for a single measurement, and for the slowest of a series. */
const WIDE_MARGIN = 1.5;
/** The limit for a cost that was too small to measure. Without it, one tick of the clock would be a regression. */
const LIMIT_FOR_ZERO = 0.1;

const readLimits = () => JSON.parse(readFileSync(FILE, 'utf8'));
const keyOf = ({ name, baseline }) => `${name} | ${baseline}`;

/** Adds its limit to each row of a benchmark. A row with another number of znodes has none. */
export function withLimits(bench, rows) {
  const limits = readLimits()[bench] ?? {};
  return rows.map((row) => ({ ...row, limit: limits[keyOf(row)] }));
}

/** Replaces the limits of a benchmark with ones that follow from these rows. */
export function acceptRows(bench, rows) {
  const limits = Object.fromEntries(rows.map((row) => [keyOf(row), limitFor(row)]));
  writeFileSync(FILE, `${JSON.stringify({ ...readLimits(), [bench]: limits }, null, 2)}\n`);
}

function limitFor({ name, ratio, rounds, unit }) {
  if (ratio === 0) return LIMIT_FOR_ZERO;
  const isNoisy = unit !== 'MB' && (rounds === 1 || name.includes('slowest'));
  return Math.ceil(ratio * (isNoisy ? WIDE_MARGIN : MARGIN) * 100) / 100;
}
