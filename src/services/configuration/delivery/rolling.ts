/** Chooses the next containers of a delivery. Pure. */
import { parseWholeNumber } from '../../../runtime/text/quantities.js';
import { invalidValue } from '../../../errors.js';

/** A number or a percentage of containers. */
export type MaxUnavailable = { readonly count: number } | { readonly percent: number };

/** Parses a number such as `2` or a percentage such as `25%`. */
export function parseMaxUnavailable(input: string): MaxUnavailable {
  const subject = 'Number of containers';
  if (!input.endsWith('%')) return { count: parseWholeNumber(input, subject, 1, 10_000) };
  try {
    return { percent: parseWholeNumber(input.slice(0, -1), subject, 1, 100) };
  } catch {
    throw invalidValue(subject, input, '1 or more, or 1% to 100%');
  }
}

/** Returns how many containers may be updated at a time. A percentage is rounded down, but to at least one. */
export const resolveMaxUnavailable = (max: MaxUnavailable, total: number): number =>
  'count' in max ? max.count : Math.max(1, Math.floor((total * max.percent) / 100));

export interface UpdateTarget {
  /** Whether the container is healthy, as far as the engine knows. */
  readonly isHealthy: boolean;
  readonly progress: 'waiting' | 'in-flight' | 'done' | 'failed';
}

/**
 * Returns the targets to start now. Unhealthy ones come first, because they are unavailable anyway. At most `limit`
 * targets are in progress at a time. Returns none after a failure.
 */
export function nextTargets<S extends UpdateTarget>(targets: readonly S[], limit: number): S[] {
  if (targets.some(({ progress }) => progress === 'failed')) return [];
  const inFlightCount = targets.filter(({ progress }) => progress === 'in-flight').length;
  const waiting = targets.filter(({ progress }) => progress === 'waiting');
  const unhealthy = waiting.filter(({ isHealthy }) => !isHealthy);
  const healthy = waiting.filter(({ isHealthy }) => isHealthy);
  return [...unhealthy, ...healthy].slice(0, Math.max(0, limit - inFlightCount));
}
