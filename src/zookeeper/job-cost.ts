/** Says what a job costs a server, from the sizes that are known before it starts. Pure. */
import { GIB, MIB } from '../runtime/bytes.js';

/** A walk of this many znodes takes a few seconds, even over a distant link. */
const MAX_ZNODES_OF_QUICK_WALK = 20_000;

/** Returns whether a tree is too large to be read without a notice, or again and again. */
export const isLargeTree = (znodes: number): boolean => znodes > MAX_ZNODES_OF_QUICK_WALK;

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

export interface DataSize {
  readonly znodes: number;
  /** The paths and the data of all znodes, without compression. */
  readonly bytes: number;
  /** The size of the transaction logs that a server replays, and that of their largest transaction. */
  readonly logBytes: number;
  readonly largestTransactionBytes: number;
}

/** The objects that a server has for each znode, besides its path and its data. */
const ZNODE_OVERHEAD_BYTES = 400;
/** A server keeps this many of its last transactions in memory. */
const KEPT_TRANSACTIONS = 500;
/** Leaves room for the garbage collector, which can also waste almost half of the space of large values. */
const HEAP_FACTOR = 2;
const HEAP_STEP_BYTES = 64 * MIB;
export const MAX_HEAP_BYTES = 64 * GIB;

/** Returns a heap that is enough for a server to load and serve this data. */
export function estimateHeapBytes({ znodes, bytes, logBytes, largestTransactionBytes }: DataSize): number {
  const transactionBytes = Math.min(logBytes, KEPT_TRANSACTIONS * largestTransactionBytes);
  const liveBytes = bytes + ZNODE_OVERHEAD_BYTES * znodes + transactionBytes;
  const steps = Math.ceil((HEAP_FACTOR * liveBytes) / HEAP_STEP_BYTES);
  return Math.min(steps * HEAP_STEP_BYTES, MAX_HEAP_BYTES);
}
