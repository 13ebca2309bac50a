/** Reads a saved log from a point in time, and finds the last outage of each of its sources. */
import type { InputChunks } from '../../runtime/streams/open-input.js';
import { formatCount } from '../../runtime/text/plural.js';
import { parsePointInTime } from '../../runtime/text/quantities.js';
import { refineFindings } from '../../servers/server-log/catalog/index.js';
import {
  analyzeOutage,
  OutageTracker,
  readSavedLog,
  type LogAnalysis,
  type SavedSource,
} from '../../servers/server-log/index.js';

export interface Since {
  readonly timeMs: number;
  /** Whether the user gave no time zone, so that the time is compared with the timestamps as the log shows them. */
  readonly usesLogClock: boolean;
}

export interface PastOutage {
  readonly startMs: number;
  readonly endMs: number | undefined;
  readonly analysis: LogAnalysis;
}

export interface TrackedSource {
  readonly source: SavedSource;
  readonly outage: PastOutage | undefined;
  /** What was left out. */
  readonly notes: readonly string[];
}

const WITHOUT_ZONE = /^(\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+))?$/;

export function parseSince(input: string, nowMs: number): Since {
  // log4j writes a comma before the milliseconds.
  const text = input.trim().replace(/(?<=:\d\d),/, '.');
  const time = parsePointInTime(text, 'Time', nowMs);
  const [, day, clock = '00:00'] = WITHOUT_ZONE.exec(text) ?? [];
  return { timeMs: Date.parse(day ? `${day}T${clock}Z` : time), usesLogClock: day !== undefined };
}

export async function readSources(
  file: string,
  stdin: InputChunks,
  since: Since | undefined,
): Promise<TrackedSource[]> {
  const trackers = new Map<SavedSource, OutageTracker>();
  const skippedLines = new Map<SavedSource, number>();
  const sources = await readSavedLog(file, {
    stdin,
    skips: ({ time = '' }, source) => {
      if (!since || Date.parse(time) + (since.usesLogClock ? source.utcOffsetMs : 0) >= since.timeMs) return false;
      skippedLines.set(source, (skippedLines.get(source) ?? 0) + 1);
      return true;
    },
    onLine: (line, source) => {
      if (source.isZooKeeper && !trackers.has(source)) trackers.set(source, new OutageTracker());
      trackers.get(source)?.add(line);
    },
  });
  return sources.map((source) => {
    // If a log mixes several servers, one of them would end the outage of another.
    const { last, count = 0 } = (source.memberIds.length <= 1 ? trackers.get(source) : undefined) ?? {};
    const outage = last && { startMs: last.startMs, endMs: last.endMs, analysis: refineFindings(analyzeOutage(last)) };
    return { source, outage, notes: listOmissions(source, skippedLines.get(source) ?? 0, count) };
  });
}

function listOmissions(
  { name, omittedLines, isZooKeeper, memberIds }: SavedSource,
  skippedLines: number,
  outages: number,
): string[] {
  const treatment = isZooKeeper && memberIds.length <= 1 ? 'searched only for outages' : 'not checked';
  const notes = [
    skippedLines > 0 && `--since left out ${formatCount(skippedLines, 'line')}`,
    omittedLines > 0 && `the log is long, so its first ${omittedLines} lines were ${treatment}`,
    outages > 1 && `only the last of ${outages} outages is reported`,
  ];
  return notes.flatMap((note) => (note ? `${name}: ${note}` : []));
}
