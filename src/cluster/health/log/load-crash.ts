/**
 * Finds out from a server's log whether it crashed while it loaded its data. The decision rests on where the server was
 * when it ended, not on the text of its error. Pure.
 */

/** Every server reads its snapshots, logs and epoch files below a method of this name, at any log level. */
export const LOADING_FRAME = /^\s+at org\.apache\.zookeeper\.\S+\.loadDataBase\(/;

/** The server ends by itself. A kill or a reboot leaves no such line. */
export const CRASH_LINE =
  /exiting abnormally|^Exception in thread "main"|A fatal error has been detected by the Java Runtime/;
const SERVER_START_LINE = /^Using config: /;
const LOAD_START_LINE = /Reading snapshot /;
const LOAD_END_LINE = /Snapshot loaded in /;
/** The image or a Java property keeps the code from running, whatever the data is. */
const LINKAGE_ERROR = /ExceptionInInitializerError|NoClassDefFoundError|UnsatisfiedLinkError|NoSuchMethodError/;

const lastIndexOf = (lines: readonly string[], pattern: RegExp): number =>
  lines.findLastIndex((line) => pattern.test(line));

/** Whether the log ends after the server began to load its data, and before it finished. */
export const isLoading = (lines: readonly string[]): boolean =>
  lastIndexOf(lines, LOAD_START_LINE) >
  Math.max(lastIndexOf(lines, LOAD_END_LINE), lastIndexOf(lines, SERVER_START_LINE));

/** Whether the server's last crash happened while it loaded its data, and no later start has loaded them. */
export function hasCrashedWhileLoading(lines: readonly string[]): boolean {
  const crashedAt = lastIndexOf(lines, CRASH_LINE);
  if (crashedAt === -1) return false;
  const after = lines.slice(crashedAt);
  if (after.some((line) => LOAD_END_LINE.test(line) || LINKAGE_ERROR.test(line))) return false;
  // A crash of Java itself prints no stack trace.
  return after.some((line) => LOADING_FRAME.test(line)) || isLoading(lines.slice(0, crashedAt));
}
