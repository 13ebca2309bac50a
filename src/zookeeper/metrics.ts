/**
 * Reads the metrics of `mntr`, and measures what happened between two samples. Totals and averages in one sample cover
 * the whole uptime, so they say little about the present. Names have no `zk_` prefix here.
 */
import { parseMonitor } from './four-letter-words.js';

/** The count and the sum of the measurements of one metric, such as the duration of fsyncs. */
export interface Summary {
  readonly count: number;
  readonly sum: number;
}

/** When a sample was requested and when it arrived, by a monotonic clock. The server measured between those times. */
export interface SampleTime {
  readonly requestedAtMs: number;
  readonly receivedAtMs: number;
}

const PREFIX = 'zk_';
/** Allows for the rounding of the uptime, and for a virtual machine whose clock is being adjusted. */
const CLOCK_TOLERANCE_MS = 250;

/**
 * One response to `mntr`. The default provider prints a summary as `cnt_NAME` and `sum_NAME`, and the Prometheus
 * provider as `NAME_count` and `NAME_sum`. ClickHouse Keeper has no summaries.
 */
export class Metrics {
  /** All values in the response, by their full names. */
  readonly fields: ReadonlyMap<string, string>;
  readonly #texts: ReadonlyMap<string, string>;

  constructor(
    response: string,
    readonly time: SampleTime,
  ) {
    this.fields = parseMonitor(response);
    const entries = [...this.fields].filter(([key]) => key.startsWith(PREFIX));
    this.#texts = new Map(entries.map(([key, text]) => [key.slice(PREFIX.length), text]));
  }

  /** Takes a sample with `query`, which sends `mntr`. */
  static async read(query: () => Promise<string>): Promise<Metrics> {
    const requestedAtMs = performance.now();
    const response = await query();
    return new Metrics(response, { requestedAtMs, receivedAtMs: performance.now() });
  }

  get names(): string[] {
    return [...this.#texts.keys()];
  }

  text(name: string): string | undefined {
    return this.#texts.get(name);
  }

  /** Returns the value of a metric, or undefined if it is missing or NaN. */
  value(name: string): number | undefined {
    const text = this.#texts.get(name);
    const value = Number(text);
    return text && Number.isFinite(value) ? value : undefined;
  }

  summary(name: string): Summary | undefined {
    return this.#summaryOf(`cnt_${name}`, `sum_${name}`) ?? this.#summaryOf(`${name}_count`, `${name}_sum`);
  }

  /** Returns a summary for each key, such as the top-level znodes of `read_per_namespace`. */
  summariesByKey(name: string): Map<string, Summary> {
    const defaultForm = new RegExp(`^cnt_(.+)_${name}$`);
    const prometheusForm = new RegExp(`^${name}_count\\{key="(.*)"\\}$`);
    const summaries = new Map<string, Summary>();
    for (const countName of this.#texts.keys()) {
      const key = defaultForm.exec(countName)?.[1] ?? prometheusForm.exec(countName)?.[1];
      if (key === undefined) continue;
      const summary = this.summary(`${key}_${name}`) ?? this.#summaryOf(countName, `${name}_sum{key="${key}"}`);
      if (summary) summaries.set(key, summary);
    }
    return summaries;
  }

  /**
   * Returns the largest observation of a summary since the server started. The Prometheus provider reports no maximum,
   * so its highest quantile is returned instead, which covers only the last ten minutes.
   */
  peak(name: string): number | undefined {
    const quantiles = this.names
      .filter((metric) => metric.startsWith(`${name}{quantile=`))
      .flatMap((metric) => this.value(metric) ?? []);
    if (quantiles.length > 0) return Math.max(...quantiles);
    return this.value(`max_${name}`);
  }

  #summaryOf(countName: string, sumName: string): Summary | undefined {
    const count = this.value(countName);
    const sum = this.value(sumName);
    return count === undefined || sum === undefined ? undefined : { count, sum };
  }
}

/** What happened on one server between two samples. Each method returns undefined if its metric is missing. */
export class MetricsInterval {
  readonly durationMs: number;

  constructor(
    readonly earlier: Metrics,
    readonly later: Metrics,
  ) {
    this.durationMs = this.increase('uptime') ?? later.time.receivedAtMs - earlier.time.receivedAtMs;
  }

  increase(counter: string): number | undefined {
    const before = this.earlier.value(counter);
    const after = this.later.value(counter);
    if (before === undefined || after === undefined || after < before) return undefined;
    return after - before;
  }

  perSecond(count: number): number {
    return (1000 * count) / Math.max(this.durationMs, 1);
  }

  /** Returns the observations that were added during the interval. */
  summary(name: string): Summary | undefined {
    const before = this.earlier.summary(name);
    const after = this.later.summary(name);
    return before && after && subtract(after, before);
  }

  /** Returns the average of the observations during the interval, or undefined if there were none. */
  average(name: string): number | undefined {
    const added = this.summary(name);
    return added?.count ? added.sum / added.count : undefined;
  }

  /** Returns the added observations by key. A key that is missing from the earlier sample counts from zero. */
  summariesByKey(name: string): Map<string, Summary> {
    const before = this.earlier.summariesByKey(name);
    const summaries = new Map<string, Summary>();
    for (const [key, after] of this.later.summariesByKey(name)) {
      const added = subtract(after, before.get(key) ?? { count: 0, sum: 0 });
      if (added) summaries.set(key, added);
    }
    return summaries;
  }
}

function subtract(after: Summary, before: Summary): Summary | undefined {
  const count = after.count - before.count;
  const sum = after.sum - before.sum;
  return count < 0 || sum < 0 ? undefined : { count, sum };
}

/**
 * Returns the interval between two samples. Returns undefined if a restart, an election or `srst` has reset the metrics
 * in between, or if the samples are evidently from different servers. Samples from two followers may go undetected,
 * because their uptimes are almost the same, so the caller has to know which server it has queried.
 */
export function measureInterval(earlier: Metrics, later: Metrics): MetricsInterval | undefined {
  if (earlier.text('server_state') !== later.text('server_state')) return undefined;
  if ((later.value('packets_received') ?? 0) < (earlier.value('packets_received') ?? 0)) return undefined;
  return haveSameStart(earlier, later) ? new MetricsInterval(earlier, later) : undefined;
}

function haveSameStart(earlier: Metrics, later: Metrics): boolean {
  const before = earlier.value('uptime');
  const after = later.value('uptime');
  if (before === undefined || after === undefined) return true;
  const shortestMs = later.time.requestedAtMs - earlier.time.receivedAtMs - CLOCK_TOLERANCE_MS;
  const longestMs = later.time.receivedAtMs - earlier.time.requestedAtMs + CLOCK_TOLERANCE_MS;
  const elapsedMs = after - before;
  return elapsedMs >= Math.max(shortestMs, 0) && elapsedMs <= longestMs;
}
