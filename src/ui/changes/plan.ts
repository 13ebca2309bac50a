/** The requests, previews and outcomes of the changes that the web UI shows before it applies them. */
import type { Defer } from '../../runtime/async/clean-up.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import type { ConnectedSession } from '../../servers/connection/index.js';
import type { CheckedPlan } from '../../znodes/index.js';
import type { UiContext } from '../context.js';
import type { ShownValue } from '../past-changes.js';
import type { Problem } from '../protocol.js';

/** `change` is the id of a change in the history. `protocol.ts` says how a `file` is sent. */
export type ChangeRequest =
  | { readonly kind: 'delete'; readonly path: string }
  | { readonly kind: 'copy' | 'move'; readonly path: string; readonly to: string }
  | { readonly kind: 'acl'; readonly path: string; readonly acl: string; readonly recursive: boolean }
  | { readonly kind: 'revert' | 'restore'; readonly path: string; readonly change: string }
  | { readonly kind: 'upload' | 'import'; readonly path: string; readonly file: File | undefined };

export interface PreviewLine {
  readonly sign: '+' | '-' | '~';
  readonly text: string;
}

export interface Preview {
  readonly summary: string;
  /** The number of znodes that will be changed. There is nothing to apply if it is 0. */
  readonly count: number;
  /** The first lines of the plan. */
  readonly lines: readonly PreviewLine[];
  readonly omittedLines: number;
  readonly diff?: { readonly before: ShownValue; readonly after: ShownValue };
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  /** The command that makes the same change. */
  readonly command: string;
}

export interface AppliedChange {
  /** What was done, or null if the change has failed or is incomplete. */
  readonly summary: string | null;
  readonly warnings: readonly string[];
  readonly problem: Problem | null;
  /** The first of the znodes that were left alone, each with the reason. */
  readonly failures: readonly string[];
  readonly omittedFailures: number;
}

export interface PlanContext extends ConnectedSession {
  readonly ui: UiContext;
  readonly signal: AbortSignal;
  /** Registers a function that runs when the plan was applied, discarded or has expired. */
  readonly defer: Defer;
  /** Adds a warning to the preview, or later to the outcome. */
  readonly warn: (text: string) => void;
  /** Reports the number of znodes that were changed so far. */
  readonly onProgress: (nodes: number) => void;
}

/** A planner checks nothing itself. It passes on `findRisks` of the plan that the command uses too. */
export interface Plan extends CheckedPlan, Pick<Preview, 'summary' | 'count' | 'diff'> {
  readonly lines?: Iterable<PreviewLine> | AsyncIterable<PreviewLine>;
  /** The number of lines, if it differs from `count`. */
  readonly lineCount?: number;
  readonly notes?: readonly string[];
  readonly command: Advice;
  /** What the user has to know to run the command. */
  readonly commandNotes?: readonly string[];
  /** Whether the command writes an explicit value, so that it refuses nothing and takes no override. */
  readonly isCommandUnchecked?: boolean;
  /** Makes the planned changes and no others, and returns a summary. */
  readonly apply: () => Promise<string>;
}
