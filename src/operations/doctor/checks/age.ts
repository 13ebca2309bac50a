/** Formats the time of an event. Pure. */
import { formatLogClock } from '../../../runtime/text/log-time.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';

/** The age is rounded up to seconds, so that it is never 0. */
export function formatAgo(ageMs: number): string {
  const minutes = Math.floor(ageMs / 60_000);
  if (minutes >= 48 * 60) return `${Math.floor(minutes / (24 * 60))} days ago`;
  if (minutes >= 120) return `${Math.floor(minutes / 60)} hours ago`;
  if (minutes >= 2) return `${minutes} minutes ago`;
  return `${formatDurationMs(1000 * Math.max(Math.ceil(ageMs / 1000), 1))} ago`;
}

/** Says when something happened. */
export type TimeFormat = (timeMs: number) => string;

export const relativeTo =
  (nowMs: number): TimeFormat =>
  (timeMs) =>
    formatAgo(nowMs - timeMs);

/** A saved log may be of any age, so its events are given with their timestamps. */
export const asLogged =
  (utcOffsetMs?: number): TimeFormat =>
  (timeMs) =>
    `at ${formatLogClock(timeMs, utcOffsetMs)}`;

/** Formats a time that a step names, so that the step is the same in each run. */
export const formatTime = (timeMs: number): string => `${formatLogClock(timeMs)} UTC`;
