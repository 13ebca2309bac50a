/** Reads the log of a service. */
import type { LogLine, LogOptions } from '../engine.js';
import type { SwarmApi } from './swarm-api.js';

/**
 * How long to wait for the next line. If a service's host was just lost, its log stream neither delivers lines nor
 * ends.
 */
const IDLE_TIMEOUT_MS = 10_000;

export async function* readServiceLog(
  api: SwarmApi,
  id: string,
  { signal, ...options }: LogOptions,
): AsyncGenerator<LogLine, void, undefined> {
  const idle = new AbortController();
  const stopSignal = AbortSignal.any([idle.signal, ...(signal ? [signal] : [])]);
  // The timeout counts only the time spent waiting for the service, not the time that the reader takes.
  const withIdleTimeout = async <T>(work: Promise<T>): Promise<T> => {
    const timer = options.follow ? undefined : setTimeout(() => idle.abort(), IDLE_TIMEOUT_MS);
    return work.finally(() => clearTimeout(timer));
  };
  try {
    const lines = await withIdleTimeout(
      api.attempt('read the log of a service', (docker) =>
        docker.withSignal(stopSignal).openLog('service', id, options),
      ),
    );
    for (let next = await withIdleTimeout(lines.next()); !next.done; next = await withIdleTimeout(lines.next()))
      yield next.value;
  } catch (error) {
    if (!stopSignal.aborted) throw error;
  }
}
