/** Releases the resources that a task has opened, like `defer` in Go. */
import { ignoreError } from '../ignore-error.js';

/** Registers a function that runs when the task has finished. */
export type Defer = (cleanUp: () => unknown) => void;

/**
 * Runs `work`, and then the functions that it has passed to `defer` in reverse order, even if it fails. A function that
 * is passed later runs at once, because an interrupted task may have abandoned a step that still opens something.
 */
export async function withCleanUp<T>(work: (defer: Defer) => Promise<T>): Promise<T> {
  const steps: (() => unknown)[] = [];
  const cleanUp = async (): Promise<void> => {
    try {
      await steps.pop()?.();
    } finally {
      if (steps.length > 0) await cleanUp();
    }
  };
  let hasEnded = false;
  const defer: Defer = (step) => {
    if (hasEnded) void Promise.resolve().then(step).catch(ignoreError('The task has already reported its result'));
    else steps.push(step);
  };
  try {
    return await work(defer);
  } finally {
    hasEnded = true;
    await cleanUp();
  }
}
