/** Reports the steps of long operations. */
import type { Suggestion } from './text/suggestion.js';

/** How a step appears without `--verbose`. The titles start with an imperative verb. */
export interface StepSummary {
  /** A shorter form of the step. */
  readonly title?: string;
  /** The title of a group of steps. It is printed once, in place of the steps that belong to the group. */
  readonly group?: string;
  /** The steps that a terminal lists before this one, even if they start later. */
  readonly below?: readonly string[];
  /** Whether a terminal removes the step from its list after a success. */
  readonly isTransient?: boolean;
  /** Whether the operation continues after a failure, and reports it itself. The step is then not shown as failed. */
  readonly isOptional?: boolean;
}

/** Receives the progress of long operations: modules report it, and commands display it. */
export interface StepObserver {
  /** Reports the start of a step. Its name starts with an imperative verb, such as `create network zkd-zk`. */
  start(step: string, summary?: StepSummary): void;
  /** Reports the end of a step. `note` describes the outcome, for example the cause of a failure. */
  end(step: string, outcome: 'done' | 'failed', note?: string): void;
  /** Reports what a running step is waiting for. */
  update(step: string, note: string): void;
  /** Reports a warning. An urgent one is about lost data, so `--quiet` does not hide it. */
  warn(text: Suggestion, urgency?: 'urgent'): void;
}

interface StepOptions<T> extends StepSummary {
  /** Whether a result counts as a success. By default, every result does. */
  readonly isSuccess?: (result: T) => boolean;
  /** Returns the note that is shown with a result. */
  readonly note?: (result: T) => string | undefined;
  /** Returns the note that is shown with an error. */
  readonly errorNote?: (error: unknown) => string | undefined;
}

/** Runs `work` as a step, and reports its start and its outcome. An interrupted step is not reported as failed. */
export async function step<T>(
  { observer, signal }: { readonly observer: StepObserver; readonly signal?: AbortSignal },
  name: string,
  work: () => Promise<T>,
  { isSuccess, note, errorNote, ...summary }: StepOptions<T> = {},
): Promise<T> {
  observer.start(name, summary);
  try {
    const result = await work();
    const hasFailed = isSuccess?.(result) === false;
    observer.end(name, hasFailed ? 'failed' : 'done', note?.(result));
    return result;
  } catch (error) {
    if (!signal?.aborted) observer.end(name, 'failed', errorNote?.(error));
    throw error;
  }
}

/** Returns a function that passes each text on only once. */
export function withoutRepetitions(warn: StepObserver['warn']): StepObserver['warn'] {
  const reported = new Set<string>();
  return (text, urgency) => {
    if (!reported.has(String(text))) warn(text, urgency);
    reported.add(String(text));
  };
}

/** Returns an observer that drops each warning that it has reported before. */
export function warnOnce(observer: StepObserver): StepObserver {
  return {
    start: (name, summary) => observer.start(name, summary),
    end: (name, outcome, note) => observer.end(name, outcome, note),
    update: (name, note) => observer.update(name, note),
    warn: withoutRepetitions((text, urgency) => observer.warn(text, urgency)),
  };
}
