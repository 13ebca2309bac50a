/**
 * Distinguishes servers by their responses to `srvr`, the only four-letter word that every server allows. The response
 * has no server id, but it has a counter of received packets, which each four-letter word increments. Pure.
 */
import type { ProbeFailure } from '../../reasons.js';
import type { ServerStatus } from '../../zookeeper/index.js';

/** One response to `srvr`, or the reason why there was none. */
export interface StatusSample {
  readonly status: ServerStatus | null;
  readonly failure: ProbeFailure | null;
  /** When the probe started and ended, as values of `performance.now()`. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** Returns the mode of the responding server, `read-only` or `not-serving`, or undefined if none responded. */
export function stateOf({ status, failure }: StatusSample): string | undefined {
  if (failure === 'not-serving') return failure;
  return status?.isReadOnly ? 'read-only' : (status?.mode ?? undefined);
}

/** Returns the packet counter, or undefined if the server may not count four-letter words, like ClickHouse Keeper. */
export const counterOf = ({ status }: StatusSample): number | undefined =>
  status?.version ? status.received : undefined;

/** Returns whether one server can have sent both responses in this order, without an election or restart in between. */
export function canFollow(earlier: StatusSample, later: StatusSample): boolean {
  if (stateOf(earlier) !== stateOf(later) || earlier.status?.version !== later.status?.version) return false;
  const before = earlier.status?.received;
  const after = later.status?.received;
  if (before === undefined || after === undefined) return true;
  return counterOf(later) === undefined ? after >= before : after > before;
}

/** Counts the pairs of successive responses that cannot have come from the same server. */
export function countSwitches(samples: readonly StatusSample[]): number {
  const responses = samples.filter((sample) => stateOf(sample) !== undefined);
  const variants = new Set(responses.map((sample) => `${stateOf(sample)} ${sample.status?.received}`));
  // A counter that never changes says nothing about the number of servers.
  if (variants.size === 1) return 0;
  return responses.filter((sample, index) => {
    const previous = responses[index - 1];
    return previous !== undefined && !canFollow(previous, sample);
  }).length;
}

/** Returns whether the responses from two addresses, which may overlap in time, can come from one server. */
export function couldBeOneServer(
  firstSamples: readonly StatusSample[],
  secondSamples: readonly StatusSample[],
): boolean {
  const areConsistent = (a: StatusSample, b: StatusSample): boolean => {
    if (a.endedAt <= b.startedAt) return canFollow(a, b);
    if (b.endedAt <= a.startedAt) return canFollow(b, a);
    return stateOf(a) === stateOf(b);
  };
  return firstSamples.every((a) => secondSamples.every((b) => areConsistent(a, b)));
}
