/** Matches patterns against the messages of a log, and counts the matches. Pure. */
import type { LogEntry } from './entries.js';
import type { Captures, LogPattern } from './patterns/pattern.js';

interface Match {
  readonly pattern: LogPattern;
  readonly captures: Captures;
  readonly entry: LogEntry;
}

/** The matches of one pattern that concern the same peer or client. */
export interface MatchSeries {
  readonly first: Match;
  readonly last: Match;
  readonly count: number;
}

/** Returns the series in the order of the patterns. A message belongs to the first pattern that it matches. */
export function findSeries(
  patterns: readonly LogPattern[],
  entries: readonly LogEntry[],
  applies: (pattern: LogPattern) => boolean = () => true,
): MatchSeries[] {
  const matchedEntries = new Set<LogEntry>();
  return patterns.flatMap((pattern) => {
    const matches = entries.flatMap((entry) => (matchedEntries.has(entry) ? [] : match(pattern, entry)));
    if (matches.length === 0 || !applies(pattern)) return [];
    const bySubject = new Map<string | undefined, MatchSeries>();
    for (const last of matches) {
      matchedEntries.add(last.entry);
      const subject = last.captures['peer'] ?? last.captures['client'];
      const earlier = bySubject.get(subject);
      bySubject.set(subject, { first: earlier?.first ?? last, last, count: (earlier?.count ?? 0) + 1 });
    }
    return [...bySubject.values()]
      .filter(({ last, count }) => count >= (pattern.minCount?.(last.captures) ?? 1))
      .map((series) => ({ ...series, last: withContext(series.last, entries) }));
  });
}

function match(pattern: LogPattern, entry: LogEntry): Match[] {
  const found = pattern.regex.exec(entry.text);
  if (!found) return [];
  const captures = found.groups ?? {};
  return (pattern.accepts?.(captures) ?? true) ? [{ pattern, captures, entry }] : [];
}

function withContext(found: Match, entries: readonly LogEntry[]): Match {
  const { context } = found.pattern;
  if (!context) return found;
  const earlier = entries.findLast(({ text, lineIndex }) => lineIndex < found.entry.lineIndex && context.test(text));
  return { ...found, captures: { ...context.exec(earlier?.text ?? '')?.groups, ...found.captures } };
}
