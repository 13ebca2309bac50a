/** Groups the warnings and errors of a log by message, and says what each group means. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { RECENT_LOG_MS, type LogAnalysis, type LogFinding } from '../analyze.js';
import { classify as classifyServerEntry, type Classification } from './classify.js';
import type { LogEntry } from '../entries.js';
import { quoteException, quoteLog } from '../quote.js';
import { showsElection, showsExit, showsServing, splitRuns } from '../server-state.js';

export interface LogGroup {
  /** Identifies the message. Groups of different logs have the same key if they have the same message. */
  readonly key: string;
  readonly nature: 'cause' | 'symptom' | 'unknown' | 'harmless';
  readonly explanation: string | undefined;
  /** What to do about a cause. */
  readonly fix: Suggestion | undefined;
  /** Whether a finding of the analysis reports these entries already. */
  readonly hasFinding: boolean;
  /** The level, the message and the root exception of the last entry, with secrets redacted. */
  readonly level: string;
  readonly message: string;
  readonly exception: string | undefined;
  /** The quoted exception of the last entry, with its innermost cause. */
  readonly quote: string | undefined;
  readonly count: number;
  /** The times of the first and the last entry, or NaN if the log has no timestamps. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The position of the last entry in the log. */
  readonly lineIndex: number;
  /** Whether the entries are recent. Earlier ones are shown, but do not describe the current state. */
  readonly isRecent: boolean;
}

export interface GroupOptions {
  readonly classify: (entry: LogEntry) => Classification | undefined;
  /** The line index of the first recent entry. */
  readonly recentFrom: number;
  /** Returns whether the program has recovered from the transient fault in these entries. */
  readonly hasRecovered: (entries: readonly LogEntry[]) => boolean;
  readonly findings?: readonly LogFinding[];
}

interface Bucket {
  readonly key: string;
  readonly classification: Classification | undefined;
  readonly isRecent: boolean;
  readonly entries: [LogEntry, ...LogEntry[]];
}

const SYMPTOM_KINDS: readonly LogFinding['kind'][] = ['sync-timeout', 'init-timeout', 'peer-unreachable'];
/** Members that start one after another log these faults, because Java remembers that a name did not resolve. */
const STARTUP_FAMILIES = ['unresolved-name', 'no-followers'];
const PROBLEM_LEVELS = ['WARN', 'ERROR', 'FATAL'];
/** Matches the errors of scripts and of Java's launcher, whose lines have no level. */
const ERROR_WORDS =
  /\b(?:error|fatal|fail(?:ed|ure)|cannot|can't|could not|unable to|denied|not found|no such|not set|invalid|killed)\b/i;
/** Matches a word that is probably a value: a number, an id, an address or a path. */
const VALUE = /(?<!\S)\S*[\d/]\S*/g;
const MINUTE_MS = 60_000;
/** A serving server has not recovered from a transient fault that it has logged in each of its last minutes. */
const LASTING_MINUTES = [0, 1, 2];
/** The messages that lead up to an election or an exit are at most this much older. */
const MAX_LEAD_UP_MS = 5000;

/** Returns the groups of a server's log. */
export function groupServerMessages(analysis: LogAnalysis): LogGroup[] {
  const { entries, findings, nowMs } = analysis;
  const servingIndex = entries.findLast(showsServing)?.lineIndex ?? -1;
  const outageIndex = findOutageStart(analysis, servingIndex);
  const hasRecovered = (faults: readonly LogEntry[]): boolean => {
    const sinceServing = faults.filter(({ lineIndex }) => lineIndex > servingIndex);
    return sinceServing.every(({ lineIndex }) => lineIndex < outageIndex) && !isLasting(sinceServing, nowMs);
  };
  const recentFrom = findRecentStart(analysis, servingIndex);
  const joinIndex = findJoinIndex(analysis);
  const classify = (entry: LogEntry): Classification | undefined => {
    const known = classifyServerEntry(entry);
    const isOver = known !== undefined && entry.lineIndex < joinIndex && STARTUP_FAMILIES.includes(known.family);
    return isOver ? { ...known, nature: 'transient', fix: undefined } : known;
  };
  return groupMessages(entries, { classify, recentFrom, hasRecovered, findings });
}

/** Returns the line index at which a serving server first served after its last start, or else -1. */
function findJoinIndex({ entries, state }: LogAnalysis): number {
  const [, ...runs] = splitRuns(entries);
  return state === 'serving' ? (runs.at(-1)?.find(showsServing)?.lineIndex ?? -1) : -1;
}

/** Returns the line index from which a server may have been in trouble. It is infinite if it served to the end. */
function findOutageStart({ entries, state }: LogAnalysis, servingIndex: number): number {
  if (state === 'serving') return Infinity;
  if (servingIndex < 0) return 0;
  const end = entries.find((entry) => entry.lineIndex > servingIndex && (showsElection(entry) || showsExit(entry)));
  // A server that was stopped from outside has logged nothing about it.
  if (!end) return state === 'stopped' ? Infinity : servingIndex;
  const lastBefore = entries.findLast(({ timeMs }) => end.timeMs - timeMs > MAX_LEAD_UP_MS);
  return (lastBefore?.lineIndex ?? servingIndex) + 1;
}

function isLasting(faults: readonly LogEntry[], nowMs: number): boolean {
  const minutesAgo = new Set(faults.map(({ timeMs }) => Math.floor((nowMs - timeMs) / MINUTE_MS)));
  return LASTING_MINUTES.every((minute) => minutesAgo.has(minute));
}

/**
 * Returns where the recent entries start. For a serving server, these are the last minutes since its start. For one
 * that is down, they also include everything since it last served.
 */
function findRecentStart({ entries, state, nowMs }: LogAnalysis, servingIndex: number): number {
  const windowStart = findWindowStart(entries, nowMs);
  if (state === undefined) return windowStart;
  if (state !== 'serving') return Math.min(windowStart, servingIndex + 1);
  return Math.max(windowStart, splitRuns(entries).at(-1)?.[0]?.lineIndex ?? 0);
}

/** Returns the line index from which the entries of a log are at most {@link RECENT_LOG_MS} old. */
export const findWindowStart = (entries: readonly LogEntry[], nowMs: number): number =>
  (entries.findLast(({ timeMs }) => nowMs - timeMs > RECENT_LOG_MS)?.lineIndex ?? -1) + 1;

/** Returns the groups of any log. Earlier entries are left out if they are harmless, or if they recur. */
export function groupMessages(entries: readonly LogEntry[], options: GroupOptions): LogGroup[] {
  const findings = new Map(options.findings?.map((finding) => [finding.entry, finding]));
  const buckets = new Map<string, Bucket>();
  for (const [index, entry] of entries.entries()) {
    // A server that exits repeats its last message on stderr.
    if (entry.level === '' && entry.message === entries[index - 1]?.message && entries[index - 1]?.level !== '')
      continue;
    const classification = options.classify(entry);
    if (!findings.has(entry) && !reportsProblem(entry, classification)) continue;
    // A server often logs one fault in several messages.
    const key = isReportedCause(classification, options) ? classification.family : keyOf(entry, classification);
    const isRecent = entry.lineIndex >= options.recentFrom || findings.has(entry);
    const bucket = buckets.get(key);
    if (bucket && (bucket.isRecent || !isRecent)) bucket.entries.push(entry);
    else buckets.set(key, { key, classification, isRecent, entries: [entry] });
  }
  const groups = [...buckets.values()].map((bucket) => {
    const finding = bucket.entries.map((entry) => findings.get(entry)).find(Boolean);
    const group = toGroup(bucket, finding, options);
    const isReported = options.findings?.some(({ kind }) => kind === bucket.classification?.family);
    return isReported ? { ...group, fix: undefined } : group;
  });
  return groups.filter(({ isRecent, nature }) => isRecent || nature !== 'harmless');
}

const isReportedCause = (known: Classification | undefined, { findings = [] }: GroupOptions): known is Classification =>
  known?.nature === 'cause' && findings.some(({ kind }) => kind === known.family);

/** Returns whether an entry is a warning or an error. Below the level WARN, only a known problem is one. */
function reportsProblem({ level, message, exceptions }: LogEntry, classification: Classification | undefined): boolean {
  if (PROBLEM_LEVELS.includes(level)) return true;
  if (classification) return classification.nature === 'symptom' || classification.nature === 'cause';
  return level === '' && (exceptions.length > 0 || ERROR_WORDS.test(message));
}

function keyOf({ message, exceptions }: LogEntry, classification: Classification | undefined): string {
  const template = classification?.template ?? message.replace(VALUE, '{}');
  const exception = exceptions.at(-1)?.replace(VALUE, '{}');
  return [classification?.family, classification?.nature, template, exception].join('\n');
}

function toGroup(bucket: Bucket, finding: LogFinding | undefined, options: GroupOptions): LogGroup {
  const { key, classification, isRecent, entries } = bucket;
  const [first] = entries;
  const last = entries.at(-1) ?? first;
  const root = last.exceptions.at(-1);
  // Java prints some exceptions without a message, so they follow an unrelated line of a start script.
  const isBare = last.level === '' && !ERROR_WORDS.test(last.message);
  const message = (isBare ? last.exceptions[0] : undefined) ?? last.message;
  // A finding of the kind `exception` only quotes the entry.
  const isExplained = finding !== undefined && finding.kind !== 'exception';
  return {
    key,
    nature: isExplained ? natureOfFinding(finding) : natureOf(bucket, options),
    explanation: isExplained ? finding.cause : classification?.explanation,
    fix: isExplained ? undefined : classification?.fix,
    hasFinding: isExplained,
    level: last.level,
    message: quoteLog(message, last.secrets),
    exception: root === undefined || message.endsWith(root) ? undefined : quoteLog(root, last.secrets),
    quote: quoteException(last),
    count: entries.length,
    firstMs: first.timeMs,
    lastMs: last.timeMs,
    lineIndex: last.lineIndex,
    isRecent,
  };
}

const natureOfFinding = ({ kind }: LogFinding): LogGroup['nature'] =>
  SYMPTOM_KINDS.includes(kind) ? 'symptom' : 'cause';

function natureOf({ classification, entries }: Bucket, { hasRecovered }: GroupOptions): LogGroup['nature'] {
  if (classification?.nature !== 'transient') return classification?.nature ?? 'unknown';
  return hasRecovered(entries) ? 'harmless' : 'symptom';
}
