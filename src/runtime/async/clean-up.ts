/** Releases the resources that a task has opened, like `defer` in Go. */

/** Registers a function that runs when the task has finished. */
export type Defer = (cleanUp: () => unknown) => void;

/** Runs `work`, and then the functions that it has passed to `defer` in reverse order, even if it fails. */
export async function withCleanUp<T>(work: (defer: Defer) => Promise<T>): Promise<T> {
  const steps: (() => unknown)[] = [];
  const cleanUp = async (): Promise<void> => {
    try {
      await steps.pop()?.();
    } finally {
      if (steps.length > 0) await cleanUp();
    }
  };
  try {
    return await work((step) => void steps.push(step));
  } finally {
    await cleanUp();
  }
}
