/** Samples all servers once per interval, and reports their load. */
import { hasCode, ZkdError } from '../../errors.js';
import { systemClock } from '../../runtime/async/retry-until.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  describeMember,
  rankPaths,
  rankSessions,
  type Measurement,
  type MemberLoad,
  type PathLoad,
  type BusySession,
} from './measure.js';
import { findNotes } from './notes.js';
import { SampleSeries, type SeriesOptions } from './sample-series.js';
import { SessionOwners, type SessionLoad } from './session-owners.js';
import { describeFailure, type Ensemble } from './targets.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** The load during one interval. */
export interface LoadReport {
  /** The end of the interval. */
  readonly time: string;
  readonly members: readonly MemberLoad[];
  /** The sessions, the busiest first, or null if no member reports them. */
  readonly sessions: readonly SessionLoad[] | null;
  /** The top-level paths, the busiest first, or null if no member reports them. */
  readonly paths: readonly PathLoad[] | null;
  /** Notes on which data is missing, and how to get it. */
  readonly notes: readonly string[];
}

export interface WatchLoadRequest extends SeriesOptions {
  /** Finds the ensemble. It is called again from time to time, because members and their addresses change. */
  readonly findEnsemble: () => Promise<Ensemble>;
  readonly intervalMs: number;
  /** The number of intervals. */
  readonly count: number;
  /** The maximum number of sessions, and of paths. */
  readonly limit: number;
}

const SEARCH_INTERVAL_MS = 30_000;
/**
 * How often zkd searches for the servers again during an outage. It searches more often than usual, because a member
 * may come back at another address.
 */
const SEARCH_INTERVAL_IN_OUTAGE_MS = 4000;
/** One failed search is tolerated, because an ensemble has no container while its only member is being replaced. */
const MAX_FAILED_SEARCHES = 2;

/**
 * Takes the first samples, and rejects if no server responds. After that, outages are part of the result. The caller
 * must abort the signal at the end, because slow servers may still have requests in flight.
 */
export async function watchLoad(request: WatchLoadRequest): Promise<AsyncIterable<LoadReport>> {
  const series = await startSeries(request);
  const measurements = await unlessAborted(series.findTotalOutage(), request.signal);
  if (!measurements) return measureIntervals(series, request);
  const failures = measurements.map(({ target, error }) => describeFailure({ ...target, error }));
  const isBalanced = measurements.every(({ target }) => target.isBalanced);
  const message = ['No server can be measured', ...failures].join('\n');
  if (isBalanced) throw new ZkdError('usage', message);
  const { own } = series.ensemble;
  const suggestions = [own ? cmd`zkd cluster status ${own.name}` : cmd`zkd doctor`];
  throw new ZkdError('zookeeper-unavailable', message, { suggestions });
}

function startSeries(request: WatchLoadRequest, previous?: SampleSeries): Promise<SampleSeries> {
  const starting = request.findEnsemble().then((ensemble) => SampleSeries.start(ensemble, request, previous));
  return unlessAborted(starting, request.signal);
}

async function* measureIntervals(
  first: SampleSeries,
  request: WatchLoadRequest,
): AsyncGenerator<LoadReport, void, undefined> {
  const { intervalMs, count, signal } = request;
  const owners = new SessionOwners(request);
  let series = first;
  let searchedAtMs = performance.now();
  let failedSearches = 0;
  for (let completedIntervals = 0; completedIntervals < count; completedIntervals += 1) {
    if (completedIntervals > 0 && isSearchDue(series, searchedAtMs)) {
      try {
        series = await startSeries(request, series);
        failedSearches = 0;
      } catch (error) {
        signal.throwIfAborted();
        failedSearches = hasCode(error, 'not-found') ? failedSearches + 1 : 0;
        if (!(error instanceof ZkdError) || failedSearches >= MAX_FAILED_SEARCHES) throw error;
        logIgnoredError('The servers of the previous search are still measured', error);
      }
      searchedAtMs = performance.now();
    }
    const remainingMs = series.sampledAtMs + intervalMs - performance.now();
    // Without a minimum, a server that responded late would get a very short interval.
    await systemClock.sleep(Math.max(remainingMs, intervalMs / 2), signal);
    const measurements = await unlessAborted(series.measure(completedIntervals === count - 1), signal);
    const { connection } = series.ensemble;
    yield await unlessAborted(
      describeLoad(
        measurements,
        (sessions) => owners.describe(sessions, connection),
        request.limit,
        connection.whitelistSource,
      ),
      signal,
    );
  }
}

function isSearchDue({ hasOutage }: SampleSeries, searchedAtMs: number): boolean {
  return performance.now() - searchedAtMs >= (hasOutage ? SEARCH_INTERVAL_IN_OUTAGE_MS : SEARCH_INTERVAL_MS);
}

async function describeLoad(
  measurements: readonly Measurement[],
  describeSessions: (sessions: readonly BusySession[]) => Promise<SessionLoad[]>,
  limit: number,
  whitelistSource: string | undefined,
): Promise<LoadReport> {
  const time = new Date().toISOString();
  const sessions = rankSessions(measurements)?.slice(0, limit);
  return {
    time,
    members: measurements.map(describeMember),
    sessions: sessions ? await describeSessions(sessions) : null,
    paths: rankPaths(measurements)?.slice(0, limit) ?? null,
    notes: findNotes(measurements, whitelistSource),
  };
}
