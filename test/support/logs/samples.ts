/**
 * Logs that real servers wrote. `test/soak/log-samples.test.ts` records them with `provoke.sh`.
 *
 * Each sample is named after the finding that it must produce.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { classify } from '../../../src/servers/server-log/catalog/classify.js';
import { splitEntries, type LogInput } from '../../../src/servers/server-log/entries.js';
import { FATAL_PATTERNS } from '../../../src/servers/server-log/patterns/fatal-patterns.js';

export const SAMPLES_FOLDER = join(import.meta.dirname, 'samples');

export const listSamples = (): string[] => readdirSync(SAMPLES_FOLDER).map((file) => file.replace(/\.txt$/, ''));

export const readSample = (name: string): LogInput[] =>
  withTimes(readFileSync(join(SAMPLES_FOLDER, `${name}.txt`), 'utf8'));

/** A sample is named `KIND` or `KIND.VARIANT`. The kind `healthy` has no finding. */
export function expectedKind(name: string): string | undefined {
  const [kind] = name.split('.');
  return kind === 'healthy' ? undefined : kind;
}

/** Returns the warnings and errors that the catalog calls neither harmless nor transient. */
export function listAlarms(lines: readonly LogInput[]): string[] {
  return splitEntries(lines)
    .filter(({ level }) => level === 'WARN' || level === 'ERROR')
    .filter((entry) => !['harmless', 'transient'].includes(classify(entry)?.nature ?? ''))
    .map(({ text }) => text);
}

/** Returns the entries of a log that match a fatal pattern. A server may share its log with an application. */
export function listFatalMatches(log: string): string[] {
  const texts = splitEntries(withTimes(log)).map(({ text }) => text);
  return texts.filter((text) => FATAL_PATTERNS.some(({ regex }) => regex.test(text)));
}

export function withTimes(log: string): LogInput[] {
  return log
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [, day, clock, ms] = /^([\d-]{10}) ([\d:]{8}),(\d{3})/.exec(line) ?? [];
      return { line, time: day && `${day}T${clock}.${ms}Z` };
    });
}

const FRAME = /^\s+(at |\.\.\. )/;
/** The lines at level INFO that show the state of a server, or a fault. */
const RELEVANT_INFO =
  /Reading configuration|Port is not set|election bind port|inding to port|bound to port|Reading snapshot|Snapshot loaded|checkIntervalMs|LOOKING$|Notification time out|Peer state changed|UPTODATE|quorum of (?:supporters|followers)|Refusing|Detected pause/;

/** Removes most stack frames, and most lines at level INFO. All warnings and errors stay. */
export function trimLog(log: string): string {
  const lines = log.split('\n');
  const isKept = (line: string, index: number): boolean => {
    if (FRAME.test(line))
      return !FRAME.test(lines[index - 1] ?? '') || /loadDataBase|FileHeader|inStreamCreated/.test(line);
    return line.trim() !== '' && (!line.includes(' - INFO ') || RELEVANT_INFO.test(line));
  };
  const kept = lines.filter(isKept).map((line) => line.trimEnd());
  return `${kept.join('\n')}\n`;
}
