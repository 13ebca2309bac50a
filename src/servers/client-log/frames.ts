/** Keeps the one stack frame that shows where an exception comes from. Pure. */
import type { LogEntry } from '../server-log/index.js';

const LIBRARY_FRAME =
  /^\s*(?:at .*\b(?:org\.apache\.zookeeper\.(?!server\.)|org\.apache\.curator\.(?!test\.)|I0Itec\.zkclient)|File ".*kazoo[/\\])/;
/** The frames of the library are near the start of a Java stack trace, and near the end of a Python traceback. */
const MAX_FRAME_LINES = 200;
const MAX_FRAME_LENGTH = 300;

/**
 * Adds the first frame of a client library to the text of each entry with an exception. Without a message, as in a
 * pasted stack trace, only that frame shows that "Connection refused" is about ZooKeeper.
 */
export function withLibraryFrames(
  entries: readonly LogEntry[],
  lines: readonly { readonly line: string }[],
): LogEntry[] {
  return entries.map((entry, index) => {
    // A line in JSON becomes several lines, so the indexes do not apply to such a log.
    if (entry.exceptions.length === 0 || !lines[entry.lineIndex]?.line.includes(entry.message)) return entry;
    // A traceback comes before its exception, so it can precede the first entry.
    const start = index === 0 ? 0 : entry.lineIndex;
    const end = Math.min(entries[index + 1]?.lineIndex ?? lines.length, start + MAX_FRAME_LINES);
    const candidates = lines.slice(start, end).map(({ line }) => line.slice(0, MAX_FRAME_LENGTH));
    const frame = candidates.find((line) => LIBRARY_FRAME.test(line));
    return frame === undefined ? entry : { ...entry, text: `${entry.text}\n${frame}` };
  });
}
