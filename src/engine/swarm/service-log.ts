/** Reads the log of a service. */
import type { LogLine, LogOptions } from '../engine.js';
import type { SwarmApi } from './swarm-api.js';

/** The log of a host that was lost a moment ago neither comes nor ends. */
const IDLE_TIMEOUT_MS = 10_000;

export async function* readServiceLog(
  api: SwarmApi,
  id: string,
  { signal, ...options }: LogOptions,
): AsyncGenerator<LogLine, void, undefined> {
  const idle = new AbortController();
  const stopSignal = AbortSignal.any([idle.signal, ...(signal ? [signal] : [])]);
  /** Counts only while the service is waited for, not while the reader is busy. */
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
