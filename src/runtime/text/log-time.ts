/** Parses the timestamps of logs. Pure. */

/**
 * The source of a regular expression that matches ISO 8601 timestamps, and log4j's variant with a space and a comma.
 * The expression has no capturing groups.
 */
export const TIMESTAMP = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z|[+-]\d\d:?\d\d)?`;

const TIMESTAMP_PARTS = /^(.{10}).(.{8})(?:[.,](\d+))?(.*)$/;
/** All time zones differ from UTC by a multiple of this. */
const ZONE_STEP_MS = 15 * 60_000;

export interface LogTime {
  /** The time in the format of the engine's logs, so that times can be compared as strings. */
  readonly time: string;
  /** Whether the timestamp had a time zone. If not, it was interpreted as UTC. */
  readonly hasZone: boolean;
  readonly hasFraction: boolean;
}

/** Parses a timestamp. Returns undefined if it is missing or is not a valid date. */
export function parseLogTime(timestamp: string | undefined): LogTime | undefined {
  const [, date, clock, fraction = '', zone = ''] = TIMESTAMP_PARTS.exec(timestamp ?? '') ?? [];
  if (date === undefined) return undefined;
  const local = `${date}T${clock}`;
  const ms = Date.parse(`${local}${zone || 'Z'}`);
  if (Number.isNaN(ms)) return undefined;
  const seconds = zone === '' || zone === 'Z' ? local : formatSeconds(ms);
  return { time: `${seconds}.${fraction.padEnd(9, '0')}Z`, hasZone: zone !== '', hasFraction: fraction !== '' };
}

/**
 * Returns the most accurate time of a line that may have two timestamps: one from the tool that collected the line, and
 * one from the server that logged it.
 */
export function chooseTime(collected: LogTime | undefined, logged: LogTime | undefined): LogTime | undefined {
  if (collected === undefined || logged === undefined) return collected ?? logged;
  if (collected.hasFraction) return collected;
  // Combine the two: the journal's timestamp has the time zone, and the server's timestamp has the milliseconds.
  const loggedMs = Date.parse(logged.time);
  const offsetMs = Math.round((loggedMs - Date.parse(collected.time)) / ZONE_STEP_MS) * ZONE_STEP_MS;
  return { ...logged, time: formatSeconds(loggedMs - offsetMs) + logged.time.slice(19), hasZone: collected.hasZone };
}

const formatSeconds = (ms: number): string => new Date(ms).toISOString().slice(0, 19);

/** Formats Unix milliseconds like the times of the engine's logs. */
export const toLogTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000000Z');

/** Returns the offset of the time zone in which `timestamp` shows the same point in time as `utcTime`. */
export function findUtcOffset(timestamp: string, utcTime: string): number {
  const clockMs = Date.parse(`${timestamp.slice(0, 19).replace(' ', 'T')}Z`);
  return Math.round((clockMs - Date.parse(utcTime)) / ZONE_STEP_MS) * ZONE_STEP_MS || 0;
}

/** Formats Unix milliseconds as a log in that time zone shows them. */
export const formatLogClock = (ms: number, utcOffsetMs = 0): string =>
  formatSeconds(ms + utcOffsetMs).replace('T', ' ');
