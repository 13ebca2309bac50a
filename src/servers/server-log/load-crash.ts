/**
 * Determines from a server's log whether it crashed while loading its data. The decision depends on what the server was
 * doing when it exited, not on the text of its error. Pure.
 */
import { LOAD_END_LINE, LOAD_START_LINE, SCRIPT_START_LINE } from './startup.js';

/**
 * Matches the stack frame of the method in which a server reads its snapshots, logs and epoch files. The frame is
 * logged at any log level.
 */
export const LOADING_FRAME = /^\s+at org\.apache\.zookeeper\.\S+\.loadDataBase\(/;

/** Matches a line that the server logs when it crashes by itself. A kill or a reboot leaves no such line. */
export const CRASH_LINE =
  /exiting abnormally|^Exception in thread "main"|A fatal error has been detected by the Java Runtime/;
/** Matches errors that are caused by the image or by a Java property, regardless of the data. */
const LINKAGE_ERROR = /ExceptionInInitializerError|NoClassDefFoundError|UnsatisfiedLinkError|NoSuchMethodError/;

const lastIndexOf = (lines: readonly string[], pattern: RegExp): number =>
  lines.findLastIndex((line) => pattern.test(line));

/** Returns whether the log ends while the server is loading its data. */
export const isLoading = (lines: readonly string[]): boolean =>
  lastIndexOf(lines, LOAD_START_LINE) >
  Math.max(lastIndexOf(lines, LOAD_END_LINE), lastIndexOf(lines, SCRIPT_START_LINE));

/**
 * Returns whether the server's last crash happened while it was loading its data. Returns false if the server has
 * loaded the data successfully since.
 */
export function hasCrashedWhileLoading(lines: readonly string[]): boolean {
  const crashedAt = lastIndexOf(lines, CRASH_LINE);
  if (crashedAt === -1) return false;
  const after = lines.slice(crashedAt);
  if (after.some((line) => LOAD_END_LINE.test(line) || LINKAGE_ERROR.test(line))) return false;
  // A crash of Java itself prints no stack trace.
  return after.some((line) => LOADING_FRAME.test(line)) || isLoading(lines.slice(0, crashedAt));
}
