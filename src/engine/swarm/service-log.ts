/** Reads the log of a service. */
import type { LogLine, LogOptions } from '../engine.js';
import type { SwarmApi } from './swarm-api.js';

/** The log of a host that was lost a moment ago neither comes nor ends. */
const SILENT_MS = 10_000;

export async function* readServiceLog(
  api: SwarmApi,
  id: string,
  { signal, ...options }: LogOptions,
): AsyncGenerator<LogLine, void, undefined> {
  const silent = new AbortController();
  const ends = AbortSignal.any([silent.signal, ...(signal ? [signal] : [])]);
  /** Counts only while the service is waited for, not while the reader is busy. */
  const inTime = async <T>(work: Promise<T>): Promise<T> => {
    const timer = options.follow ? undefined : setTimeout(() => silent.abort(), SILENT_MS);
    return work.finally(() => clearTimeout(timer));
  };
  try {
    const lines = await inTime(
      api.attempt('read the log of a service', (docker) => docker.until(ends).openLog('service', id, options)),
    );
    for (let next = await inTime(lines.next()); !next.done; next = await inTime(lines.next())) yield next.value;
  } catch (error) {
    if (!ends.aborted) throw error;
  }
}
