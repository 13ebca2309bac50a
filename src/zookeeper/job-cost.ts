/** Says what a job costs a server, from the sizes that are known before it starts. Pure. */

/** A scan takes about a second for each million znodes, so it pauses a smaller tree for less than 100 ms. */
const MAX_ZNODES_OF_QUICK_SCAN = 100_000;

/**
 * Returns whether counting the znodes below a path blocks a server with this many znodes noticeably. For every path but
 * the server's root, it scans all of its znodes inside the request pipeline.
 */
export const isScanSlow = (serverZnodes: number | null): serverZnodes is number =>
  serverZnodes !== null && serverZnodes > MAX_ZNODES_OF_QUICK_SCAN;

export function describeScans(serverZnodes: number, scans: number): string {
  const times = scans === 1 ? 'once' : `${scans} times`;
  return `To count, the server scans all of its ${serverZnodes} znodes ${times}. Each scan blocks its other clients, for about a second per million znodes`;
}

/** A list that a server sends while it holds a lock. The slower the link is, the longer it holds that lock. */
interface Listing {
  /** The metric of `mntr` with the number of entries. */
  readonly metric: string;
  readonly entries: string;
  /** A list of this length fits into the buffers of a socket, so the server does not wait for the link. */
  readonly maxQuickEntries: number;
  readonly effect: string;
}

/** Every write has to take the lock of the watches. */
const WATCHES: Listing = {
  metric: 'watch_count',
  entries: 'watches',
  maxQuickEntries: 10_000,
  effect: 'blocks all writes',
};

/** The ephemeral znodes of each session have their own lock, so the others wait only if that session changes one. */
const EPHEMERALS: Listing = {
  metric: 'ephemerals_count',
  entries: 'ephemeral znodes',
  maxQuickEntries: 50_000,
  effect: 'can block writes',
};

const LISTINGS: ReadonlyMap<string, Listing> = new Map([
  ['dump', EPHEMERALS],
  ['wchc', WATCHES],
  ['wchp', WATCHES],
]);

/** The four-letter words that can block a server. */
export const LISTING_WORDS: readonly string[] = [...LISTINGS.keys()];

/** Returns whether a server with this many znodes can have enough ephemeral ones for `dump` to block it. */
export const canDumpBeSlow = (serverZnodes: number | null): boolean => (serverZnodes ?? 0) > EPHEMERALS.maxQuickEntries;

/** Returns a warning if this four-letter word would block one of the servers that have reported these metrics. */
export function findListingWarning(
  word: string,
  samples: readonly ({ value(name: string): number | undefined } | undefined)[],
): string | undefined {
  const listing = LISTINGS.get(word);
  if (!listing) return undefined;
  const count = Math.max(...samples.map((metrics) => metrics?.value(listing.metric) ?? 0));
  if (count <= listing.maxQuickEntries) return undefined;
  return `Listing ${count} ${listing.entries} with "${word}" ${listing.effect} on the server until the list is sent, which can take seconds`;
}
