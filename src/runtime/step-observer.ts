/** How a step appears in a log that shows only a summary of the progress. Both texts start like a step. */
import type { Suggestion } from './text/suggestion.js';
export interface StepSummary {
  /** A shorter form of the step. */
  readonly title?: string;
  /** The line that announces this step together with the others of the same group. */
  readonly group?: string;
}

/** Receives the progress of long operations: modules report it, and commands display it. */
export interface StepObserver {
  /** `step` starts with a verb in the imperative, such as `create network zkd-zk`. */
  start(step: string, summary?: StepSummary): void;
  /** `note` describes the outcome, for example the cause of a failure. */
  end(step: string, outcome: 'done' | 'failed', note?: string): void;
  /** Reports what a running step is waiting for. */
  update(step: string, note: string): void;
  /** Reports a warning. */
  caution(text: Suggestion): void;
}
