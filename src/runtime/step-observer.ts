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

/** Returns an observer that drops each warning that it has reported before. */
export function warnOnce(observer: StepObserver): StepObserver {
  const reported = new Set<string>();
  return {
    start: (step, summary) => observer.start(step, summary),
    end: (step, outcome, note) => observer.end(step, outcome, note),
    update: (step, note) => observer.update(step, note),
    caution(text) {
      if (!reported.has(String(text))) observer.caution(text);
      reported.add(String(text));
    },
  };
}
