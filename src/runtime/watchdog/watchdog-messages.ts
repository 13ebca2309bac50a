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
  /** A command that is about to be started, with the mark of its process tree. */
  | { readonly kind: 'process'; readonly hasOwnGroup: boolean; readonly mark: string }
  /** A container on the engine that these options select, with the mark of the processes that are ended with it. */
  | { readonly kind: 'container'; readonly id: string; readonly engine: EngineOptions; readonly mark: string };

export type WatchdogMessage =
  /** `findings`: what zkd knows about processes of the target's tree that are already running. */
  | {
      readonly kind: 'guard';
      readonly target: WatchedTarget;
      readonly findings?: TreeFindings;
      readonly rules: DeadlineRules;
      readonly proof: Timestamp;
    }
  /** The command has started with this process id. */
  | { readonly kind: 'started'; readonly pid: number; readonly sharedGroup?: SharedGroup | undefined }
  /** `rules`: the deadline rules from now on; they may have changed. */
  | { readonly kind: 'proof'; readonly proof: Timestamp; readonly rules: DeadlineRules }
  /** Ask the work to end now, and kill it after `graceMs`. */
  | { readonly kind: 'end'; readonly graceMs: number }
  /** The work has ended. */
  | { readonly kind: 'over' };

/** What the watchdog reports to zkd. */
export type WatchdogReport =
  /** The watchdog is about to end the work. */
  | { readonly kind: 'ending' }
  /** What is known about the process tree. zkd may not be able to find members once their parents have ended. */
  | { readonly kind: 'findings'; readonly findings: TreeFindings };
