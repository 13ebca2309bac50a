/** Determines which locations have the files of the same server. Pure. */

export interface LocationContent {
  readonly hasSnapshots: boolean;
  readonly hasLogs: boolean;
  /** Whether the location has all files of its server, even if snapshots or logs are missing. */
  readonly isEntireServer: boolean;
}

const hasBoth = ({ hasSnapshots, hasLogs }: LocationContent): boolean => hasSnapshots && hasLogs;
const isSeparate = (location: LocationContent): boolean => hasBoth(location) || location.isEntireServer;
const overlap = (a: LocationContent, b: LocationContent): boolean =>
  (a.hasSnapshots && b.hasSnapshots) || (a.hasLogs && b.hasLogs);

/** Returns the locations of each server, or undefined if it is unclear which logs belong to which snapshots. */
export function groupLocations<L extends LocationContent>(locations: readonly L[]): L[][] | undefined {
  const parts = locations.filter((location) => !isSeparate(location));
  const needsPairs = parts.some(({ hasSnapshots }) => hasSnapshots) && parts.some(({ hasLogs }) => hasLogs);
  if (!needsPairs) return locations.map((location) => [location]);
  const pairs = findPairs(parts);
  return pairs && [...locations.filter(isSeparate).map((location) => [location]), ...pairs];
}

/** Pairs neighbours, or else the first half of the list with the second half. */
function findPairs<L extends LocationContent>(parts: readonly L[]): L[][] | undefined {
  const count = parts.length / 2;
  if (!Number.isInteger(count)) return undefined;
  const pairBy = (serverOf: (index: number) => number): L[][] =>
    Array.from({ length: count }, (_, server) => parts.filter((_part, index) => serverOf(index) === server));
  const layouts = [pairBy((index) => Math.floor(index / 2)), pairBy((index) => index % count)];
  return layouts.find((pairs) => pairs.every(([a, b]) => a && b && !overlap(a, b)));
}

/**
 * Returns whether the user has named a single server: one location, or one with the snapshots and one with the logs.
 * Either of the two may also have files of the other kind.
 */
export function isSingleServer([first, second, ...others]: readonly LocationContent[]): boolean {
  if (!first || !second) return true;
  if (others.length > 0) return false;
  if (first.isEntireServer && second.isEntireServer)
    return [first, second].every(({ hasSnapshots, hasLogs }) => hasSnapshots !== hasLogs) && !overlap(first, second);
  if (first.hasSnapshots && second.hasSnapshots) return !first.hasLogs && second.hasLogs;
  return first.hasSnapshots || second.hasSnapshots || !overlap(first, second);
}
