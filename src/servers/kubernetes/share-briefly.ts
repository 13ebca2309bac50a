/** Lets the readers of all servers share one start of kubectl. */

/** How long a response is reused. */
const MAX_AGE_MS = 1000;

/** Returns a function whose callers share one call of `read` while that is in flight or recent. */
export function shareBriefly<T>(read: () => Promise<T>): () => Promise<T> {
  let response: Promise<T> | undefined;
  let expiresAt = 0;
  return () => {
    if (response && performance.now() < expiresAt) return response;
    expiresAt = Infinity;
    response = read().finally(() => {
      expiresAt = performance.now() + MAX_AGE_MS;
    });
    return response;
  };
}
