/** The flag for a point in the history of an ensemble. */
import { custom } from '@oclif/core/flags';
import type { OptionFlag } from '@oclif/core/interfaces';
import { formatPoint, parseLogPoint, type LogPoint } from '../../../operations/data/index.js';
import type { Explainable, Explanation } from '../common/explained.js';

const COMPACT_DATE = /^(20\d\d)(\d\d)(\d\d)(?:(\d\d)(\d\d)(\d\d)?)?$/;
/**
 * Matches a Unix time from 2001 on, in seconds or in a finer unit down to nanoseconds. In decimal, the zxids of an
 * ensemble start at 4294967296, which is above any such time in seconds.
 */
const UNIX_TIME = /^([12]\d{9})(?:\d{3}){0,3}$/;

const pointFlag = custom<LogPoint>({ helpValue: 'ZXID|TIME', parse: async (input) => parseLogPoint(input) });

/** Defines a flag for a zxid or a time. It has no variable, because a point in time applies to one call only. */
export function logPointFlag(options: {
  readonly summary: string;
}): OptionFlag<LogPoint | undefined> & Explainable<LogPoint> {
  return { ...pointFlag(options), explain: explainLogPoint };
}

/** Explains how the value was interpreted. Times are shown in UTC, because a time without a zone is read as local. */
function explainLogPoint(point: LogPoint): Explanation | undefined {
  if ('timeMs' in point) return { text: `${point.text} is ${formatPoint(point)} (UTC)`, isWarning: false };
  const time = asTime(point.text);
  if (time === undefined) return undefined;
  const text = `${point.text} looks like a time, but is read as the zxid ${formatPoint(point)}. For the time, use ${time}`;
  return { text, isWarning: true };
}

/** If the digits look like a date or a Unix time, returns that time in ISO format, which the flag accepts. */
function asTime(digits: string): string | undefined {
  const [, year, month, day, hour, minute, second = '00'] = COMPACT_DATE.exec(digits) ?? [];
  const date = `${year}-${month}-${day}`;
  const isoTime = hour === undefined ? date : `${date}T${hour}:${minute}:${second}`;
  if (year !== undefined && !Number.isNaN(Date.parse(isoTime))) return isoTime;
  const [, seconds] = UNIX_TIME.exec(digits) ?? [];
  return seconds === undefined ? undefined : new Date(Number(seconds) * 1000).toISOString();
}
