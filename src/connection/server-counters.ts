/**
 * Tells servers apart by their answers to `srvr`, the only four-letter word that every server allows. It has no id, but
 * it has a counter of received packets, which each four-letter word increments. Pure.
 */
import type { ProbeFailure } from '../reasons.js';
import type { ServerStatus } from '../zookeeper/index.js';

/** One answer to `srvr`, or the reason why there was none. */
export interface StatusSample {
  readonly status: ServerStatus | null;
  readonly failure: ProbeFailure | null;
  /** By `performance.now()`. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** Returns the mode of the server that has answered, `read-only` or `not-serving`. Undefined if none has answered. */
export function stateOf({ status, failure }: StatusSample): string | undefined {
  if (failure === 'not-serving') return failure;
  return status?.isReadOnly ? 'read-only' : (status?.mode ?? undefined);
}

/** Returns undefined for servers that may not count four-letter words, such as ClickHouse Keeper. */
export const counterOf = ({ status }: StatusSample): number | undefined =>
  status?.version ? status.received : undefined;

/** Whether one server can have given both answers in this order, without an election or a restart between them. */
export function canFollow(earlier: StatusSample, later: StatusSample): boolean {
  if (stateOf(earlier) !== stateOf(later) || earlier.status?.version !== later.status?.version) return false;
  const before = earlier.status?.received;
  const after = later.status?.received;
  if (before === undefined || after === undefined) return true;
  return counterOf(later) === undefined ? after >= before : after > before;
}

/** Counts the successive answers that cannot have come from the same server. */
export function countSwitches(samples: readonly StatusSample[]): number {
  const responses = samples.filter((sample) => stateOf(sample) !== undefined);
  const variants = new Set(responses.map((sample) => `${stateOf(sample)} ${sample.status?.received}`));
  // A counter that never moves is no evidence.
  if (variants.size === 1) return 0;
  return responses.filter((sample, index) => {
    const previous = responses[index - 1];
    return previous !== undefined && !canFollow(previous, sample);
  }).length;
}

/** Whether the answers from two addresses, which may overlap in time, fit one server. */
export function couldBeOneServer(some: readonly StatusSample[], others: readonly StatusSample[]): boolean {
  const areConsistent = (a: StatusSample, b: StatusSample): boolean => {
    if (a.endedAt <= b.startedAt) return canFollow(a, b);
    if (b.endedAt <= a.startedAt) return canFollow(b, a);
    return stateOf(a) === stateOf(b);
  };
  return some.every((a) => others.every((b) => areConsistent(a, b)));
}
