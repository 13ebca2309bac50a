/** The interfaces between a command and the process of a detached agent. */
import type { ExitCodeName } from '../../../exit-codes.js';
import type { ProcessIdentity } from '../../../runtime/process/process-info.js';
import type { ProcessSpace } from '../../../runtime/process/process-space.js';

/** The only message to the agent. It has the flags, because every user can read the arguments of a process. */
export interface StartRequest {
  readonly argv: readonly string[];
  readonly stateFile: string;
  readonly logFile: string;
}

interface StartFailure {
  readonly code: ExitCodeName;
  readonly message: string;
  readonly suggestions: readonly string[];
  readonly details: Readonly<Record<string, unknown>>;
}

/** The only message from the agent. */
export type StartReport =
  | { readonly status: 'leading' | 'standing-by'; readonly warnings: readonly string[] }
  | { readonly status: 'failed'; readonly failure: StartFailure };

/** A process that waits for its request. It exits if the command ends without sending one. */
export interface SpawnedAgent extends ProcessIdentity {
  /** Resolves with the agent's report, or with undefined if it has exited without one. */
  start(request: StartRequest): Promise<StartReport | undefined>;
}

export interface AgentProcesses {
  readonly space: ProcessSpace;
  /** Returns whether zkd is the main process of a container, so that its exit would also end an agent. */
  isMainProcess(): boolean;
  spawn(env: NodeJS.ProcessEnv): Promise<SpawnedAgent>;
  isRunning(identity: ProcessIdentity): boolean;
  /** Ends the process if it still runs, and waits for its exit. */
  stop(identity: ProcessIdentity): Promise<void>;
}

/** What `containers agent` gets if it runs in the background process. */
export interface BackgroundLink {
  readonly stateFile: string;
  /** Sends the report to the command that waits for it. Only the first report counts. */
  report(report: StartReport): void;
  /** Interrupts the agent like SIGTERM. */
  terminate(): void;
}
