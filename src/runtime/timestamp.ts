/**
 * Points in time that can be compared between the processes of one machine. They combine two clocks, so that the
 * elapsed time is not underestimated if the machine is suspended or its clock is set back.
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
