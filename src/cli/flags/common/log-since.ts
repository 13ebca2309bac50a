/** The flag that leaves out the early lines of saved logs. */
import { custom } from '@oclif/core/flags';
import type { Since } from '../../../operations/doctor/index.js';
import { parsePointInTime } from '../../../runtime/text/quantities.js';

const WITHOUT_ZONE = /^(\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+))?$/;

function parseSince(input: string, nowMs: number): Since {
  // log4j writes a comma before the milliseconds.
  const text = input.trim().replace(/(?<=:\d\d),/, '.');
  const time = parsePointInTime(text, 'Time', nowMs);
  const [, day, clock = '00:00'] = WITHOUT_ZONE.exec(text) ?? [];
  return { timeMs: Date.parse(day ? `${day}T${clock}Z` : time), usesLogClock: day !== undefined };
}

export const logSinceFlag = {
  since: custom({
    helpValue: 'DURATION|TIME',
    dependsOn: ['log'],
    parse: async (input) => parseSince(input, Date.now()),
    summary: 'Ignore lines of saved logs before this time, or older than this (10m).',
  })(),
};
