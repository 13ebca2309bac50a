/** What zkd knows about the processes of this machine, whether it comes from `/proc` or from `ps`. */

/**
 * The environment variable with the marks of all process trees that a process belongs to, separated by spaces.
 */
export const MARK_VARIABLE = 'ZKD_FAMILY';

export interface ProcessIdentity {
  readonly pid: number;
  /** Distinguishes the process from a later one with the same id. It is only compared; each source has its format. */
  readonly startedAt: string;
}

export interface ProcessInfo extends ProcessIdentity {
  /** Name of the program, for messages. */
  readonly name: string;
  /** True for a zombie: a process that has ended while its parent has not waited for it. */
  readonly hasEnded: boolean;
  readonly parent: number;
  readonly group: number;
  /** Returns the id of the effective user, or undefined if it cannot be read. */
  readUid(): number | undefined;
  /** Returns the words of {@link MARK_VARIABLE}; none if the environment cannot be read. */
  readMarks(): readonly string[];
}

export interface ListOptions {
  /** Allows the source to leave out processes that are older than this one, which must have started seconds ago. */
  readonly since?: number | undefined;
  readonly timeoutMs?: number | undefined;
}

/** Both methods throw if the source fails, so that a failure is never mistaken for "nothing is running". */
export interface ProcessTable {
  /** Whether the environment of a process can be hidden even from its own user. */
  readonly hidesEnvironments: boolean;
  list(options?: ListOptions): ProcessInfo[];
  /** Returns undefined if there is no such process. */
  find(pid: number): ProcessInfo | undefined;
}
