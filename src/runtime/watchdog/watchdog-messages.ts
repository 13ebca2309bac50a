/** The messages between zkd and its watchdog. */
import type { TreeFindings } from '../process/process-tree.js';
import type { SharedGroup } from '../process/shared-group.js';
import type { DeadlineRules } from './deadline.js';
import type { Timestamp } from '../timestamp.js';

/** The engine options of the command line. */
interface EngineOptions {
  readonly dockerHost?: string;
  readonly context?: string;
  readonly source?: string;
}

export type WatchedTarget =
  /** A command that is about to be started. `mark` is the id that its processes carry in their environment. */
  | { readonly kind: 'process'; readonly hasOwnGroup: boolean; readonly mark: string }
  /**
   * A container on the engine that `engine` selects. Local processes that carry `mark` in their environment are stopped
   * together with it. `term` is the name of the volume that records the leader's term. A job has none: its container
   * runs only once, and is removed after it was killed.
   */
  | {
      readonly kind: 'container';
      readonly id: string;
      readonly term?: string;
      readonly engine: EngineOptions;
      readonly mark: string;
    };

/** A temporary ensemble on the engine that `engine` selects. */
export interface WatchedEnsemble {
  readonly name: string;
  readonly engine: EngineOptions;
}

export type WatchdogMessage =
  /** Starts to guard a target. `findings` describes the processes of its tree that are already running. */
  | {
      readonly kind: 'guard';
      readonly target: WatchedTarget;
      readonly findings?: TreeFindings;
      readonly rules: DeadlineRules;
      readonly proof: Timestamp;
    }
  /** The command has started with this process id. */
  | { readonly kind: 'started'; readonly pid: number; readonly sharedGroup?: SharedGroup }
  /** A check of the session that was sent at `proof` has succeeded. `rules` replaces the previous deadline rules. */
  | { readonly kind: 'proof'; readonly proof: Timestamp; readonly rules: DeadlineRules }
  /** Asks the work to stop now, and kills it after `graceMs`. */
  | { readonly kind: 'end'; readonly graceMs: number }
  /** Sets the ensemble to remove after zkd has exited and the work has stopped. With null, there is none. */
  | { readonly kind: 'ensemble'; readonly ensemble: WatchedEnsemble | null }
  /** The work has finished. */
  | { readonly kind: 'over' };

/** A message from the watchdog to zkd. */
export type WatchdogReport =
  /** The watchdog is about to stop the work. */
  | { readonly kind: 'ending' }
  /** The known members of the process tree. zkd may not be able to find them itself once their parents have exited. */
  | { readonly kind: 'findings'; readonly findings: TreeFindings };
