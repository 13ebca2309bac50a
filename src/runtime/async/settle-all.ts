/**
 * Waits for tasks like `Promise.all`, but rejects only after all of them have ended, with the first error in the list.
 * Otherwise zkd could exit, or clean up, while a task is still working or has yet to remove its temporary container.
 */
export async function settleAll<Result>(tasks: readonly Promise<Result>[]): Promise<Result[]> {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}
