/** Timeouts that do not fire just because this machine is too busy to process a response that has already arrived. */

/**
 * The most that one turn of the event loop counts towards the timeout, however long the turn really takes. Each turn
 * processes the responses that have arrived.
 */
const MAX_TURN_MS = 50;

/**
 * Calls `callback` after the event loop has been running for `ms`, and has processed the responses that arrived by
 * then. Time in which the event loop was blocked does not count, so the same number of turns passes before the timeout
 * even on a busy machine. Returns a function that cancels the timeout.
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
