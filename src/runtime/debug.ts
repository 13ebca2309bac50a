/** Logs requests on stderr if `ZKD_DEBUG` names their channel. Callers must not pass secrets or user data. */
import { maskCredentials } from './text/credentials.js';
import { escapeLine } from './text/encode-text.js';

/** Starts to time a request. The returned function logs the request with its outcome and duration. */
export type DebugLog = (request: string) => (outcome: string) => void;

/** Returns the logger of a channel, or undefined if the channel is off. */
export function debugLog(channel: 'engine' | 'zookeeper'): DebugLog | undefined {
  if (!process.env['ZKD_DEBUG']?.split(/[,\s]/).includes(channel)) return undefined;
  return (request) => {
    const startedAt = performance.now();
    return (outcome) => {
      const tookMs = (performance.now() - startedAt).toFixed(1);
      const line = escapeLine(`${channel}: ${maskCredentials(request)}: ${outcome} (${tookMs} ms)`);
      process.stderr.write(`${line}\n`);
    };
  };
}

/**
 * Logs whether `work` succeeds or fails, and returns the same promise. Use this for requests that have no status code.
 */
export function withDebugLog<T>(channel: 'engine' | 'zookeeper', request: string, work: Promise<T>): Promise<T> {
  const logOutcome = debugLog(channel)?.(request);
  if (logOutcome)
    work.then(
      () => logOutcome('done'),
      () => logOutcome('failed'),
    );
  return work;
}
