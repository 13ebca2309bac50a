/**
 * Points in time that processes of one machine can compare. Neither a suspended machine nor a clock that is set back
 * makes the time between them appear shorter.
 */

export interface Timestamp {
  /**
   * Milliseconds of the monotonic clock, which stops while the machine is suspended. All processes of a machine share
   * it.
   */
  readonly monotonicMs: number;
  /** Milliseconds since 1970. */
  readonly wallMs: number;
}

export const currentTimestamp = (): Timestamp => ({
  monotonicMs: Number(process.hrtime.bigint()) / 1e6,
  wallMs: Date.now(),
});

/** Returns the elapsed time, as the larger of the differences on the two clocks. Pure. */
export const elapsedMs = (since: Timestamp, now: Timestamp): number =>
  Math.max(now.monotonicMs - since.monotonicMs, now.wallMs - since.wallMs);

/** Adds a duration on both clocks. Pure. */
export const addMs = ({ monotonicMs, wallMs }: Timestamp, ms: number): Timestamp => ({
  monotonicMs: monotonicMs + ms,
  wallMs: wallMs + ms,
});

/** Returns the earlier time on each of the two clocks. Pure. */
export const earlierOf = (a: Timestamp, b: Timestamp): Timestamp => ({
  monotonicMs: Math.min(a.monotonicMs, b.monotonicMs),
  wallMs: Math.min(a.wallMs, b.wallMs),
});
