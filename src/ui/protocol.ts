/**
 * The protocol between the browser and the server of the web UI. Each request is a POST of JSON with the token.
 * - `/api/tab` stays open, and responds with a `Greeting` and then with one `Update` per line.
 * - `/api/subscribe` sets the feeds of a tab. A feed's key is its name, a space, and its argument.
 * - `/api/create` and `/api/set` take a `WriteRequest`.
 * - `/api/preview` takes a `ChangeRequest` with a random `id`, and responds with a `Preview`. The server keeps its
 *   plan.
 * - `/api/preview-file` does the same for a request with a file. Its JSON has the `fileName` and the `fileSize`, and is
 *   followed by a line feed and the file's bytes.
 * - `/api/apply` takes that `id` and the `confirmation`, and responds with the `AppliedChange` at the end.
 * - `/api/progress` responds with the number of `nodes` that were changed so far, and `/api/discard` drops the plan.
 * - `/api/download` takes a `DownloadRequest`, and responds with one `DownloadMessage` per line.
 */
import type { Feed } from './feeds/feed.js';
import { doctorFeed } from './feeds/doctor.js';
import { deadlocksFeed, leadersFeed, locksFeed, sessionsFeed } from './feeds/holders.js';
import { electionFeed, loadFeed, samplesFeed, securityFeed, statusFeed } from './feeds/overview.js';
import { balancersFeed, deliveriesFeed, instancesFeed } from './feeds/services.js';
import { servicesStatusFeed } from './feeds/services-status.js';
import { historyFeed } from './feeds/history.js';
import { nodeFeed } from './feeds/node.js';
import { findDataFeed, findNameFeed } from './feeds/search.js';
import { childrenFeed, rowsFeed } from './feeds/tree.js';

export const FEEDS = {
  status: statusFeed,
  samples: samplesFeed,
  load: loadFeed,
  security: securityFeed,
  deadlocks: deadlocksFeed,
  doctor: doctorFeed,
  election: electionFeed,
  children: childrenFeed,
  rows: rowsFeed,
  node: nodeFeed,
  history: historyFeed,
  findName: findNameFeed,
  findData: findDataFeed,
  locks: locksFeed,
  leaders: leadersFeed,
  sessions: sessionsFeed,
  servicesStatus: servicesStatusFeed,
  instances: instancesFeed,
  balancers: balancersFeed,
  deliveries: deliveriesFeed,
} satisfies Record<string, Feed<unknown>>;

export type FeedName = keyof typeof FEEDS;
export type DataOf<Name extends FeedName> =
  ReturnType<(typeof FEEDS)[Name]['follow']> extends AsyncIterable<infer Data> ? Data : never;

export interface Greeting {
  readonly tab: string;
  /** Differs for each start of `zkd ui`, which may have another ensemble, or hide other data. */
  readonly run: string;
  readonly name: string;
  /** The flags that select this ensemble in a command, with a leading space. */
  readonly target: string;
  readonly isManaged: boolean;
  readonly mayWrite: boolean;
  /** Whether each change needs the name as its `confirmation`. */
  readonly isProtected: boolean;
}

export interface Problem {
  readonly code: string;
  readonly message: string;
  readonly suggestions: readonly string[];
  /** Whether the problem has ended a feed for good. */
  readonly isFinal?: boolean;
}

/** New data or a problem from a feed. After a problem, the feed restarts automatically, unless it is final. */
export interface Update<Data = unknown> {
  readonly key: string;
  readonly command?: string;
  readonly data?: Data;
  readonly warnings?: readonly string[];
  readonly problem?: Problem | null;
}

export interface WriteRequest {
  readonly path: string;
  readonly text?: string;
  /** The data in base64, instead of `text`, for an encoding other than UTF-8. */
  readonly base64?: string;
  /** The version and the czxid that the znode had when it was read. */
  readonly version?: number;
  readonly czxid?: string;
  /** A random id. The server performs the requests with one id only once, and gives them all the same response. */
  readonly id?: string;
  /** The name of a protected remote, as the user has typed it. */
  readonly confirmation?: string;
}
