/** The interface to what lies beyond the client port of a server, wherever that server runs. */
import type { ComposeService, LogLine } from '../../engine/index.js';
import type { EngineErrorReason } from '../../reasons.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import type { LogPosition } from '../../runtime/text/log-position.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { AccessOptions } from './access-options.js';
import type { PodState } from './pod-state.js';
import type { RemoteFile } from './remote-file.js';
import type { ServerSetup } from './server-setup.js';
import type { Scope, Shell } from './shell.js';
import type { Unavailable } from './unavailable.js';

/**
 * Reads from one server, and changes nothing. A part that cannot be reached is returned as {@link Unavailable}, and
 * does not affect the other parts. Once a shell or the files are open, a failure to read from them is an error.
 */
export interface ServerAccess {
  /** What runs the server, if that is not a container. It determines the terms of zkd's advice. */
  readonly kind?: 'pod' | 'host';
  /** The server's client port, which identifies its process if the shell sees several ZooKeeper servers. */
  readonly clientPort?: number;
  /** The host in the server's address. It is set only if the shell may also see the files of other servers. */
  readonly host?: string;
  readonly options?: AccessOptions;
  readRuntime(): Promise<ServerRuntime | Unavailable>;
  readLog(options?: LogOptions): Promise<ServerLog | Unavailable>;
  /** Yields the lines that were not yet read with this cursor, without keeping them in memory. */
  streamLog(cursor: LogCursor, options: LogStreamOptions): LogStream;
  /** Starts a shell that sees the server's processes, files and network. */
  openShell(scope: Scope): Promise<Shell | Unavailable>;
  /** Lists ZooKeeper's data files below `roots`, and possibly other files. A root that does not exist is empty. */
  openFiles(roots: readonly string[], scope: Scope): Promise<DataLocation | Unavailable>;
  /** Copies the two folders of a server that has no shell, such as a stopped container. */
  copyFolders?(scope: Scope): Promise<ServerFolders | Unavailable>;
  /** Returns the command with which the user runs code for `sh` in the server's pod. */
  suggestScript?(script: string): Suggestion;
  /** Describes the pod that reaches the files of a server whose own pod has no shell. */
  describeHelper?(): Promise<HelperPod | Unavailable>;
}

/** A pod that mounts the volumes of a server. Only the user starts it, so it may not exist. */
export interface HelperPod {
  readonly access: ServerAccess;
  readonly mountPaths: readonly string[];
  /** The commands that start the helper, and wait for it. */
  readonly start: readonly Suggestion[];
  /** The command that removes the helper, and restarts the server. */
  readonly finish: Suggestion;
}

export interface ServerFolders extends ServerSetup {
  readonly location: DataLocation;
}

/** What the system that runs a server knows about it. */
export interface ServerRuntime {
  /** The name under which that system knows the server. */
  readonly name: string;
  /** A server that waits for its next restart counts as stopped. */
  readonly state: 'running' | 'paused' | 'stopped';
  /** The number of automatic restarts. */
  readonly restarts: number;
  /** The exit code of the last run, if it is known. */
  readonly exitCode: number | undefined;
  /** Whether the server was killed at its memory limit. */
  readonly isOutOfMemory: boolean;
  /** The result of the health check, if there is one. */
  readonly health: 'healthy' | 'unhealthy' | 'starting' | undefined;
  readonly memoryLimitBytes: number | undefined;
  readonly env: Readonly<Record<string, string>>;
  readonly publishedPorts: readonly PublishedPort[];
  /** Whose network a container uses, if it has none of its own. It then publishes no ports itself. */
  readonly sharedNetwork?: 'host' | 'container';
  /** The mount points of the volumes that have no name, so that a replacement of the server would not get them. */
  readonly anonymousVolumes: readonly string[];
  /** The name of the server's ensemble, if zkd manages it. */
  readonly ensemble: string | undefined;
  /** The command with which the user can read the end of the log. */
  readonly logCommand: Suggestion;
  readonly pod?: PodState;
  readonly container?: ContainerRun;
}

/** What an engine knows about the runs of a server's container. Times are in Unix milliseconds. */
export interface ContainerRun {
  readonly image: string;
  /** Its service, if docker compose has created it. */
  readonly compose?: ComposeService;
  /** The user as which the container starts. It is empty for root. */
  readonly user?: string;
  /** The names of the mounted volumes, by their mount points. */
  readonly volumes?: Readonly<Record<string, string>>;
  /** The paths at which files or folders of the host are mounted. */
  readonly bindMounts?: readonly string[];
  /** The path on the host, or the name of the volume with any subpath, by mount point. */
  readonly mountSources?: Readonly<Record<string, string>>;
  readonly startedAtMs: number | undefined;
  readonly createdAtMs?: number;
  /** When the last completed run has ended. */
  readonly finishedAtMs: number | undefined;
  /** Whether the engine is about to restart the container. */
  readonly isRestarting: boolean;
  /** Why the engine has refused the last start. It keeps this until a start succeeds. */
  readonly startError?: { readonly message: string; readonly reason: EngineErrorReason };
  /** What the last health check has printed. It may contain secrets. */
  readonly healthCheckOutput: string;
  /** The names and addresses under which other containers reach it. */
  readonly hostNames?: readonly string[];
  readonly networks?: readonly string[];
  /** Its address on each network that gives it one. */
  readonly addresses?: readonly AssignedAddress[];
  /** The ports in the container that it publishes whenever it runs. */
  readonly configuredPorts?: readonly number[];
}

export interface AssignedAddress {
  readonly network: string;
  /** It is empty while the container is stopped. */
  readonly address: string;
  /** Whether the user has requested the address. Otherwise the engine chooses one at each start. */
  readonly isFixed: boolean;
}

/** A port of the server that is reachable at an address of its host. */
export interface PublishedPort {
  readonly serverPort: number;
  readonly hostAddress: string;
  readonly hostPort: number;
}

export interface LogOptions {
  /** The number of lines to read from the end. By default, all lines are read. */
  readonly tail?: number;
  /** The time of the earliest lines to read, in ISO 8601 format with nanoseconds and in UTC. */
  readonly since?: string;
  readonly signal?: AbortSignal;
}

export interface LogStreamOptions extends LogOptions {
  /** Whether to wait for new lines. The stream may still end, for example when the server stops. */
  readonly follow?: boolean;
  readonly signal: AbortSignal;
}

/** The lines of a log. If the log cannot be read to its end, the last item is the reason. */
export type LogStream = AsyncIterable<LogLine | Unavailable>;

/** How far a log was read. A stream updates it, so that the next stream continues there. */
export interface LogCursor {
  /** The position in a log whose lines were timed when they were collected. */
  readonly position: LogPosition;
  file?: FilePosition;
  /** The cursor of the last entry that was read from journald. */
  journal?: string;
}

export interface FilePosition {
  readonly path: string;
  readonly inode: string;
  /** The number of bytes that were read. */
  offset: number;
  /** The time of the last line, which the next line gets if it has none. */
  time: string | undefined;
}

export interface ServerLog {
  /** The lines, each with its time in ISO 8601 format if that was recorded separately from the text. */
  readonly lines: readonly { readonly line: string; readonly time?: string }[];
  /** The values of the server's secret variables, if they are known. A quote from the log must not show them. */
  readonly secrets?: readonly string[];
  /** Returns the current time of the clock that has timed the lines, in Unix milliseconds. */
  readClock(): Promise<number>;
}

/** The sizes of files by their names. */
export type Listing = ReadonlyMap<string, number>;

/** A folder, a volume or a server that may contain ZooKeeper's files, at any depth. */
export interface DataLocation {
  /** The listing of each folder, by its path. */
  readonly folders: ReadonlyMap<string, Listing>;
  read(path: string, size: number): Bytes;
  /** Opens a file for reading parts of it. Only set if the files have to be transferred. */
  readonly open?: (path: string, size: number) => RemoteFile;
}
