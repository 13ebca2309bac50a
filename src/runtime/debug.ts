/** Logs requests on stderr if `ZKD_DEBUG` names their channel. Callers pass neither secrets nor data. */
import { escapeLine } from './text/encode-text.js';

/** Begins the line of a request. The returned function writes it, with the outcome and the duration. */
export type DebugLog = (request: string) => (outcome: string) => void;

/** Undefined if the channel is off. */
export function debugLog(channel: 'engine' | 'zookeeper'): DebugLog | undefined {
  if (!process.env['ZKD_DEBUG']?.split(/[,\s]/).includes(channel)) return undefined;
  return (request) => {
    const startedAt = performance.now();
    return (outcome) => {
      const tookMs = (performance.now() - startedAt).toFixed(1);
      process.stderr.write(`${escapeLine(`${channel}: ${request}: ${outcome} (${tookMs} ms)`)}\n`);
    };
  };
}

/** Logs work that has no outcome but its success. */
export function withDebugLog<T>(channel: 'engine' | 'zookeeper', request: string, work: Promise<T>): Promise<T> {
  const end = debugLog(channel)?.(request);
  if (end)
    work.then(
      () => end('done'),
      () => end('failed'),
    );
  return work;
}
