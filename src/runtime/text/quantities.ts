/**
 * Parses and formats quantities as people write them: durations (`500ms`, `30s`, `2m`), sizes (`256m`, `1g`), ports,
 * whole numbers. Pure. Every parser throws a ZkdError `usage` that names the accepted range.
 */
import { invalidValue } from '../../errors.js';
import { GIB, KIB, MIB } from '../bytes.js';

const DURATION_UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const DURATION = /^(?:\d+(?:\.\d+)?\s*(?:ms|s|m|h|d)\s*)+$/;
const SIZE_UNITS = { b: 1, k: KIB, m: MIB, g: GIB } as const;
export const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Parses a duration such as `500ms`, `1m30s` or `1.5 h` into milliseconds, from 1 ms to about 24 days. The unit is
 * required, because some programs count in seconds and ZooKeeper counts in milliseconds.
 */
export function parseDurationMs(input: string, label = 'Duration'): number {
  const text = input.trim();
  if (/^[1-9]\d*$/.test(text)) throw invalidValue(label, input, `a unit, such as ${text}s or ${text}ms`);
  const milliseconds = sumMs(text);
  if (milliseconds > MAX_TIMER_MS)
    throw invalidValue(label, input, 'a duration of at most 24 days, such as 500ms, 30s or 2m');
  if (milliseconds < 1) throw invalidValue(label, input, 'a duration such as 500ms, 30s or 2m');
  return milliseconds;
}

/**
 * Parses a lifetime such as `90d` or `10y` into milliseconds. It may be up to 30 years, because it is never used for a
 * timer, which is limited to 24 days.
 */
export function parseLifetimeMs(input: string, label: string): number {
  const withoutYears = input.trim().replace(/^(\d+)y$/, (_, years: string) => `${365 * Number(years)}d`);
  const milliseconds = sumMs(withoutYears);
  if (milliseconds < 1000 || milliseconds > sumMs(`${30 * 365}d`))
    throw invalidValue(label, input, 'a duration of at most 30 years, such as 12h, 90d or 10y');
  return milliseconds;
}

/** Adds up the parts of a duration, in milliseconds. Returns 0 if the text is not a duration. */
export function sumMs(text: string): number {
  const parts = DURATION.test(text) ? text.matchAll(/(?<![\d.])([\d.]+)\s*([a-z]+)/g) : [];
  const amountsMs = Array.from(parts, ([, amount, unit = '']) => Number(amount) * (DURATION_UNITS_MS[unit] ?? 0));
  return Math.round(amountsMs.reduce((sum, part) => sum + part, 0));
}

const ISO_TIME = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(\.\d{1,9})?)?(?:Z|[+-]\d\d:?\d\d)?)?$/;

/**
 * Parses a point in time, and returns it as ISO-8601 UTC with nanoseconds. The input can be an ISO-8601 time, which is
 * local unless it has a zone. A date alone means midnight. The input can also be a duration such as `10m`, which means
 * that long before `now` (milliseconds since 1970).
 */
export function parsePointInTime(input: string, label: string, now: number): string {
  const text = input.trim();
  const agoMs = sumMs(text);
  if (agoMs > 0) return withNanoseconds(Math.max(now - agoMs, 0), '');
  const match = ISO_TIME.exec(text);
  const fraction = match?.[1] ?? '';
  // JavaScript would read a date alone as UTC.
  const dateTime = text.includes(':') ? text.replace(fraction, '').replace(' ', 'T') : `${text}T00:00`;
  const time = match ? Date.parse(dateTime) : Number.NaN;
  if (!Number.isFinite(time) || !isCalendarDay(text.slice(0, 10)))
    throw invalidValue(label, input, 'a duration such as 10m, or a time such as 2026-11-22T15:48:30Z');
  return withNanoseconds(time, fraction);
}

/** Whether the date exists. `Date` itself accepts February 30 as a day in March. */
const isCalendarDay = (date: string): boolean => new Date(date).toISOString().startsWith(date);

function withNanoseconds(time: number, fraction: string): string {
  const [seconds = '', milliseconds = ''] = new Date(time).toISOString().slice(0, -1).split('.');
  return `${seconds}.${(fraction.slice(1) || milliseconds).padEnd(9, '0')}Z`;
}

/**
 * Parses a size such as `256m`, `1 GB` or `512Ki` into bytes. Units are powers of 1024, and a number without a unit
 * counts bytes.
 */
export function parseBytes(input: string, label: string, minimum: number, maximum: number): number {
  const bytes = readBytes(input.trim());
  if (!(bytes >= minimum && bytes <= maximum)) {
    throw invalidValue(
      label,
      input,
      `a size from ${formatBytes(minimum)} to ${formatBytes(maximum)}, such as 256m or 1g`,
    );
  }
  return bytes;
}

/** Converts a size to bytes. Returns NaN if the text is not a size. */
export function readBytes(text: string): number {
  const match = /^(\d+(?:\.\d+)?|\.\d+)\s*([bkmg]?)i?b?$/i.exec(text);
  const unit = (match?.[2]?.toLowerCase() || 'b') as keyof typeof SIZE_UNITS;
  return match ? Math.round(Number(match[1]) * SIZE_UNITS[unit]) : Number.NaN;
}

/** Formats a size in the largest unit that divides it: `256m`, `1g`. */
export function formatBytes(bytes: number): string {
  for (const [unit, factor] of Object.entries(SIZE_UNITS).reverse()) {
    if (bytes >= factor && bytes % factor === 0) return `${bytes / factor}${unit}`;
  }
  return `${bytes}b`;
}

/** Parses an integer in a range. Forms such as `01`, `1.5` and `1e1` are rejected. */
export function parseWholeNumber(input: string, label: string, minimum: number, maximum: number): number {
  const value = /^-?(0|[1-9]\d*)$/.test(input.trim()) ? Number(input) : Number.NaN;
  if (!(value >= minimum && value <= maximum))
    throw invalidValue(label, input, `a whole number from ${minimum} to ${maximum}`);
  return value;
}

/** Parses a decimal number in a range. */
export function parseDecimal(input: string, label: string, minimum: number, maximum: number): number {
  const value = /^(\d+(\.\d+)?|\.\d+)$/.test(input.trim()) ? Number(input) : Number.NaN;
  if (!(value >= minimum && value <= maximum))
    throw invalidValue(label, input, `a number from ${minimum} to ${maximum}`);
  return value;
}

/** Formats a duration for people: `850 ms`, `3.2 s`, `2 m 5 s`. */
export function formatDurationMs(milliseconds: number): string {
  if (milliseconds < 1000) return `${Math.round(milliseconds)} ms`;
  if (milliseconds < 60_000) return `${Number((milliseconds / 1000).toFixed(1))} s`;
  const seconds = Math.round(milliseconds / 1000);
  return `${Math.floor(seconds / 60)} m ${seconds % 60} s`;
}

/** Formats a size for people: `64 KB`, `3.2 MB`, `150 MB`, `40 GB`. */
export function formatSize(bytes: number): string {
  const megabytes = bytes / MIB;
  if (megabytes < 0.1) return `${Math.ceil(bytes / KIB)} KB`;
  if (megabytes >= 10 * 1024) return `${Math.round(megabytes / 1024)} GB`;
  return `${Number(megabytes.toFixed(megabytes < 10 ? 1 : 0))} MB`;
}
