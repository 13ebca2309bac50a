/** Formats the age of an event. Pure. */
import { formatDurationMs } from '../../../runtime/text/quantities.js';

/** The age is rounded up to seconds, so that it is never 0. */
export const formatAgo = (ageMs: number): string =>
  `${formatDurationMs(1000 * Math.max(Math.ceil(ageMs / 1000), 1))} ago`;
