/**
 * Finds out from a server's log whether it crashed while it loaded its data. The decision rests on where the server was
 * when it ended, not on the text of its error. Pure.
 */

/** Every server reads its snapshots, logs and epoch files below a method of this name, at any log level. */
export const LOADING_FRAME = /^\s+at org\.apache\.zookeeper\.\S+\.loadDataBase\(/;

/** The server ends by itself. A kill or a reboot leaves no such line. */
export const CRASH =
  /exiting abnormally|^Exception in thread "main"|A fatal error has been detected by the Java Runtime/;
const SERVER_STARTS = /^Using config: /;
const LOAD_STARTS = /Reading snapshot /;
const LOAD_ENDS = /Snapshot loaded in /;
/** The image or a Java property keeps the code from running, whatever the data is. */
const BROKEN_CODE = /ExceptionInInitializerError|NoClassDefFoundError|UnsatisfiedLinkError|NoSuchMethodError/;

const lastIndexOf = (lines: readonly string[], pattern: RegExp): number =>
  lines.findLastIndex((line) => pattern.test(line));

/** Whether the log ends after the server began to load its data, and before it finished. */
export const isLoading = (lines: readonly string[]): boolean =>
  lastIndexOf(lines, LOAD_STARTS) > Math.max(lastIndexOf(lines, LOAD_ENDS), lastIndexOf(lines, SERVER_STARTS));

/** Whether the server's last crash happened while it loaded its data, and no later start has loaded them. */
export function hasCrashedWhileLoading(lines: readonly string[]): boolean {
  const crashedAt = lastIndexOf(lines, CRASH);
  if (crashedAt === -1) return false;
  const after = lines.slice(crashedAt);
  if (after.some((line) => LOAD_ENDS.test(line) || BROKEN_CODE.test(line))) return false;
  // A crash of Java itself prints no stack trace.
  return after.some((line) => LOADING_FRAME.test(line)) || isLoading(lines.slice(0, crashedAt));
}
