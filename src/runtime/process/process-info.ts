/** What zkd knows about the processes of this machine, whether it comes from `/proc` or from `ps`. */

/**
 * The environment variable that lists a process's marks, separated by spaces. A mark is the unique id of a process
 * tree. Child processes inherit it, so zkd can find all processes that a command has started.
 */
export const MARK_VARIABLE = 'ZKD_FAMILY';

export interface ProcessIdentity {
  readonly pid: number;
  /**
   * The start time, which distinguishes the process from a later one with the same id. It is only compared for
   * equality, and its format depends on the source.
   */
  readonly startedAt: string;
}

export interface ProcessInfo extends ProcessIdentity {
  /** The name of the program, for messages. */
  readonly name: string;
  /** True for a zombie: a process that has exited but has not been reaped by its parent. */
  readonly hasEnded: boolean;
  readonly parent: number;
  readonly group: number;
  /** The id of the process session. Only `/proc` shows it. */
  readonly session?: number;
  /** Returns whether the process ignores a signal. Only `/proc` shows that. */
  ignores?(signal: NodeJS.Signals): boolean;
  /** Returns the id of the effective user, or undefined if it cannot be read. */
  readUid(): number | undefined;
  /** Returns the marks in {@link MARK_VARIABLE}, or an empty list if the environment cannot be read. */
  readMarks(): readonly string[];
}

export interface ListOptions {
  /**
   * The id of a process that started a few seconds ago. If it is set, the listing may leave out all older processes.
   */
  readonly since?: number;
  readonly timeoutMs?: number;
}

/**
 * A source of process information. Both methods throw if the source fails, so that a failure is never mistaken for
 * "nothing is running".
 */
export interface ProcessTable {
  /** Whether the environment of a process can be hidden even from its own user. */
  readonly hidesEnvironments: boolean;
  list(options?: ListOptions): ProcessInfo[];
  /** Returns the process with this id, or undefined if it does not exist. */
  find(pid: number): ProcessInfo | undefined;
}
