/** Ends what a task has opened on its way. */

export type Defer = (cleanUp: () => unknown) => void;

/** Calls all that `work` has passed to `defer`, the last one first, however it ends. */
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
