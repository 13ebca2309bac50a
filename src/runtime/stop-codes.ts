/** Defines which exit codes of a container mean that somebody has stopped it, as opposed to a crash. Pure. */

/** The exit code after SIGKILL, which comes from a user, from a stop that took too long, or from a lack of memory. */
export const KILLED_EXIT_CODE = 137;
/** The exit codes after SIGINT and SIGTERM. */
const SIGNALLED_EXIT_CODES = [130, 143];
/** The engine reports this code after a crash of its host or of itself. A program can also exit with it. */
const ENGINE_CRASH_EXIT_CODE = 255;

/** The lists differ on purpose, because each use knows something else about the exit. */
export const STOP_CODES: Readonly<Record<'report' | 'blameSettings' | 'blameError', readonly number[]>> = {
  /** Decides whether to report an exit. A kill is reported, because it may be due to a lack of memory. */
  report: [0, ...SIGNALLED_EXIT_CODES],
  /**
   * Decides whether a member's settings may have caused its exit. They cause no reboot, and the caller has ruled out a
   * lack of memory. The log decides about 0, with which a server exits if an error ends its main thread.
   */
  blameSettings: [...SIGNALLED_EXIT_CODES, KILLED_EXIT_CODE, ENGINE_CRASH_EXIT_CODE],
  /** Decides whether the error that a client has logged last has ended it. A client that gives up may use any code. */
  blameError: [...SIGNALLED_EXIT_CODES, KILLED_EXIT_CODE],
};
