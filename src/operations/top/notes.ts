/** Creates the notes about what the samples of an interval cannot show. Pure. */
import { adviseWhitelist } from '../../zookeeper/index.js';
import { countsPaths, isLeader, type Measurement } from './measure.js';
import { noteOtherMembers } from './other-members.js';
import { nameOf } from './targets.js';

/**
 * The minimum number of requests without a session that zkd mentions. Smaller numbers are not significant, because
 * `mntr` and `cons` are read milliseconds apart.
 */
const MIN_UNATTRIBUTED_REQUESTS = 10;

type Condition = (measurement: Measurement) => boolean;

const forbids = ({ sample }: Measurement, word: string): boolean => sample?.forbidden.includes(word) === true;

function hasUnattributedRequests({ requests = 0, sessions }: Measurement): boolean {
  if (!sessions) return false;
  const attributed = sessions.reduce((sum, session) => sum + session.requests, 0);
  return requests - attributed >= Math.max(MIN_UNATTRIBUTED_REQUESTS, requests / 2);
}

const NOTES: readonly (readonly [Condition, (servers: string) => string])[] = [
  [
    ({ sample }) => !sample,
    (servers) => `Sessions and reads on ${servers} are not shown, because zkd could not measure them.`,
  ],
  [
    ({ sample, interval }) => sample !== undefined && !interval,
    (servers) =>
      `Rates for ${servers} are not shown yet: after a start, an election or a counter reset, zkd needs one more sample.`,
  ],
  [
    (measurement) => forbids(measurement, 'mntr'),
    (servers) => `Latencies, fsync times and paths are not shown: "mntr" is not allowed on ${servers}.`,
  ],
  [
    (measurement) =>
      measurement.sample !== undefined && !forbids(measurement, 'mntr') && !countsPaths(measurement.sample),
    (servers) => `Latencies, fsync times and paths are not shown: "mntr" has no such metrics on ${servers}.`,
  ],
  [
    (measurement) => forbids(measurement, 'cons'),
    (servers) => `Sessions are not shown: "cons" is not allowed on ${servers}.`,
  ],
  [
    (measurement) => measurement.interval !== undefined && !measurement.sessions && !forbids(measurement, 'cons'),
    (servers) => `Sessions are not shown: to measure them, zkd needs two responses to "cons" from ${servers}.`,
  ],
  [
    hasUnattributedRequests,
    (servers) => `Most requests to ${servers} came from connections that have closed, so their sessions are not shown.`,
  ],
];

export function findNotes(measurements: readonly Measurement[], whitelistSource?: string): string[] {
  const notes = NOTES.flatMap(([condition, describe]) => {
    const affected = measurements.filter(condition);
    if (affected.length === 0) return [];
    const isAll = affected.length > 1 && affected.length === measurements.length;
    return [describe(isAll ? 'the servers' : listNames(affected))];
  });
  return [
    ...noteSeveralLeaders(measurements),
    ...noteOtherMembers(measurements),
    ...notes,
    ...adviseOnForbiddenWords(measurements, whitelistSource),
  ];
}

const listNames = (measurements: readonly Measurement[]): string =>
  measurements.map(({ target }) => nameOf(target)).join(', ');

function noteSeveralLeaders(measurements: readonly Measurement[]): string[] {
  const leaders = measurements.filter(({ sample }) => sample !== undefined && isLeader(sample.metrics));
  if (leaders.length < 2) return [];
  return [`These servers are not one ensemble: each of ${listNames(leaders)} is a leader or standalone.`];
}

/**
 * Suggests how to allow the rejected four-letter words. This concerns only external servers, because the members of an
 * ensemble that zkd manages always allow these words.
 */
function adviseOnForbiddenWords(measurements: readonly Measurement[], whitelistSource: string | undefined): string[] {
  const words = ['mntr', 'cons'].filter((word) => measurements.some((measurement) => forbids(measurement, word)));
  if (words.length === 0) return [];
  const isKeeper = measurements.some(({ sample }) => sample?.isKeeper);
  return [`${adviseWhitelist(words, { isKeeper, whitelistSource })}${isKeeper ? '' : ', or pass --admin-url'}.`];
}
