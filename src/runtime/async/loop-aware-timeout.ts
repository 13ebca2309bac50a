/** Timeouts for answers from outside that allow for a machine too busy to process them in time. */

/** One turn of the event loop counts as at most this long. Each turn processes the answers that have arrived. */
const MAX_TURN_MS = 50;

/**
 * Calls `callback` after `ms` in which the event loop was running, and after the answers that arrived by then. An event
 * loop that was blocked for seconds leaves an answer as many turns as one that was not. Returns a function that cancels
 * the timeout.
 */
export function setLoopAwareTimeout(ms: number, callback: () => void): () => void {
  let remainingMs = ms;
  let timer: NodeJS.Timeout;
  let immediate: NodeJS.Immediate | undefined;
  const scheduleTurn = (): void => {
    const turnMs = Math.min(remainingMs, MAX_TURN_MS);
    timer = setTimeout(() => {
      remainingMs -= turnMs;
      if (remainingMs > 0) scheduleTurn();
      else immediate = setImmediate(callback);
    }, turnMs);
  };
  scheduleTurn();
  return () => {
    clearTimeout(timer);
    clearImmediate(immediate);
  };
}
