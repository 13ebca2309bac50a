/** The part of the engine interface that reads files, writes files and runs commands inside containers. */

/** A file or directory to write into a container, with an absolute path. A directory has no `content`. */
export interface FileEntry {
  readonly path: string;
  readonly content?: Uint8Array | string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** Information about a file that is available without reading it. */
export interface FileSummary {
  readonly sizeBytes: number;
  /** Permission bits. */
  readonly mode: number;
  /** When the file was last written, by the engine's clock. */
  readonly modifiedAtMs: number;
}

/** A file, directory or link below a directory. */
export interface FolderEntry {
  readonly path: string;
  readonly isDirectory: boolean;
  readonly sizeBytes: number;
  /** In Unix milliseconds. The engine may report only whole seconds. */
  readonly modifiedAtMs: number;
  /** The text of a symbolic link. For a hard link, the absolute path of the earlier entry with its content. */
  readonly linkTarget?: string;
  /** The bytes of a regular file. Read them before the next entry, and either completely or not at all. */
  readonly content: AsyncIterable<Uint8Array>;
}

export interface StreamedFile {
  readonly path: string;
  readonly content: AsyncIterable<Uint8Array>;
}

/** Docker stores a longer line of a log in parts of this size. */
export const LOG_PART_BYTES = 16_384;
/** A line of a terminal ends with CR and LF. */
export const LINE_END_BYTES = 2;

export interface LogLine {
  /** ISO-8601, UTC, with the engine's nanoseconds. */
  readonly time: string;
  readonly stream: 'stdout' | 'stderr';
  readonly line: string;
  /** The log has ended before the line did. A later read may return a longer line in its place. */
  readonly isUnfinished?: boolean;
}

export interface LogOptions {
  readonly follow?: boolean;
  /** Only the last N lines. Default: all. */
  readonly tail?: number;
  /** Only lines from this time on: Unix time in seconds, or in the format of {@link LogLine.time} for an exact time. */
  readonly since?: number | string;
  /** Few lines are expected after an exact `since`, so they are searched from the end of the log. */
  readonly isNearEnd?: boolean;
  /** An exact `since` must not cut a line, so that all reads return the same lines. This is slower on podman. */
  readonly needsWholeLines?: boolean;
  readonly signal?: AbortSignal;
}

export interface ExecOptions {
  readonly command: readonly string[];
  readonly user?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly workingDirectory?: string;
  readonly isPrivileged?: boolean;
  readonly stdin?: Uint8Array | string;
}
export interface ExecResult {
  readonly exitCode: number;
  readonly stdout: Buffer;
  readonly stderr: Buffer;
}

/** The size of a terminal, in characters. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

export interface AttachedExecOptions {
  readonly command: readonly string[];
  readonly user?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly workingDirectory?: string;
  readonly isPrivileged?: boolean;
  /** Whether the command receives input. If not, its stdin is closed from the start. */
  readonly hasInput: boolean;
  /** Runs the command in a terminal of this size. All its output arrives as `stdout`. */
  readonly terminal?: TerminalSize;
}

/** Bytes a program wrote to one of its two streams. */
export interface OutputChunk {
  readonly stream: 'stdout' | 'stderr';
  readonly data: Buffer;
}

export interface ExecExitStatus {
  /** The command's exit code: 128+n if signal n ended it, 127 if it does not exist, 126 if it cannot be run. */
  readonly exitCode: number;
  /** The engine's message if the command could not be started; null if it was started. */
  readonly startError: string | null;
}

/** The stdin of a command in a container. */
export interface AttachedInput {
  /**
   * Writes to the command's input. Resolves when there is room for more. Bytes that the command no longer reads are
   * dropped.
   */
  write(bytes: Uint8Array): Promise<void>;
  /** Ends the command's input. Its output continues. */
  endInput(): void;
}

/**
 * A command that runs inside a container, with its streams attached. The caller has to read its output and close it.
 */
export interface AttachedExec extends AttachedInput {
  /**
   * The command's output, unbuffered. It ends when the command exits. A slow reader makes the command wait. The output
   * can be read only once.
   */
  readonly output: AsyncIterable<OutputChunk>;
  resize(size: TerminalSize): Promise<void>;
  /**
   * Sends a signal (`INT`, `TERM`, ...) to the command and its child processes. Returns false if the command was not
   * found. This happens if it has exited or not started yet, or if the container lacks the shell that zkd needs to find
   * it.
   */
  signal(name: string): Promise<boolean>;
  /** Returns how the command ended. Call this after the end of the output. */
  end(): Promise<ExecExitStatus>;
  /** Closes the streams. A running command continues. */
  close(): void;
}

export interface ContainerIoCalls {
  /**
   * Writes files into a container, running or not. A missing directory is created only if it is an entry in `files`. A
   * file never replaces a directory.
   */
  writeFiles(id: string, files: readonly FileEntry[]): Promise<void>;
  /**
   * Returns information about a regular file in a container, running or not. This is far cheaper than reading the file.
   * Returns undefined if it does not exist.
   */
  findFile(id: string, path: string): Promise<FileSummary | undefined>;
  /** Returns the mode and owner of a directory in a container, running or not; undefined if it is not a directory. */
  findFolder(id: string, path: string): Promise<FileEntry | undefined>;
  /** Returns when a file or directory was last changed, in Unix milliseconds; undefined if it does not exist. */
  findChangeTime(id: string, path: string): Promise<number | undefined>;
  /** Returns the absolute path to which a symbolic link leads in the end; undefined for anything else. */
  findLinkTarget(id: string, path: string): Promise<string | undefined>;
  /** Reads a regular file of a container, running or not; undefined if it does not exist. */
  readFile(id: string, path: string): Promise<Buffer | undefined>;
  /** Reads a file like `readFile`, and also returns its mode and owner. */
  readEntry(id: string, path: string): Promise<(FileEntry & { readonly content: Buffer }) | undefined>;
  /**
   * Reads all regular files below a directory (or a single file), by absolute path; empty if the path does not exist.
   */
  readFiles(id: string, path: string): Promise<ReadonlyMap<string, Buffer>>;
  /**
   * Streams the files that `readFiles` would return. The caller must either read a file's content completely or skip
   * it.
   */
  streamFiles(id: string, path: string): AsyncIterable<StreamedFile>;
  /** Yields everything below a directory, including other mounts. The engine sends the files too, so stop early. */
  listEntries(id: string, folder: string): AsyncIterable<FolderEntry>;
  /** Whether a folder contains a non-empty file whose name starts with `prefix`. Stops reading at the first match. */
  hasFile(id: string, folder: string, prefix: string): Promise<boolean>;
  /**
   * Unpacks a tar stream into an existing directory. After a failure, some of its files may remain. Rejects with the
   * stream's own error if reading it fails. On a swarm, the target must be a volume on this engine's host.
   */
  writeArchive(id: string, directory: string, archive: AsyncIterable<Uint8Array>): Promise<void>;
  /** Returns the command line of each process in a running container, without running anything in it. */
  listProcesses(id: string): Promise<string[]>;
  /** Runs a command in a running container and waits until it exits. */
  exec(id: string, options: ExecOptions): Promise<ExecResult>;
  /**
   * Starts a command in a running container and returns immediately, with the streams attached. If the command cannot
   * be started, `end()` reports the error.
   */
  attachExec(id: string, options: AttachedExecOptions): Promise<AttachedExec>;
  /**
   * Attaches to a container that has not started yet. The result yields all its output unchanged, and ends when the
   * container exits or `signal` aborts. A slow reader makes the container wait. All output of a terminal is `stdout`.
   */
  attachOutput(id: string, signal: AbortSignal, hasTerminal?: boolean): Promise<AsyncIterable<OutputChunk>>;
  /** Attaches to the stdin of a container with `hasInput` that has not started yet, until `signal` aborts. */
  attachInput(id: string, signal: AbortSignal, hasTerminal?: boolean): Promise<AttachedInput>;
  /** Changes the size of a running container's terminal. */
  resizeTerminal(id: string, size: TerminalSize): Promise<void>;
  /** Yields log lines in the engine's order; with `follow` until the container ends or `signal` aborts. */
  logs(id: string, options?: LogOptions): AsyncIterable<LogLine>;
}
