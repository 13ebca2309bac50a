/** Defines what the evaluation of health needs to know about a member beyond the responses on its client port. */
import type { Problem } from './problems/problem.js';
import type { ServerView } from './server-view.js';

/**
 * The knowledge of whoever runs the members. For an ensemble that zkd manages, it comes from the containers. For
 * servers that are known only by their addresses, there is next to none.
 */
export interface Supervisor<View extends ServerView> {
  /** Returns whether a member that has reported no status serves clients, or null if it may. */
  readonly servesWithoutStatus: (member: View) => boolean | null;
  /** Returns why a member cannot be queried. This takes precedence over all that its server reports. */
  readonly findAccessProblem: (member: View) => Problem | undefined;
  /** Returns why a member reports no mode. `all` includes the members that are joining or leaving. */
  readonly explainMissingMode: (member: View, all: readonly View[]) => Problem;
  /** Returns why a write through a member has failed, if that is known. */
  readonly explainFailedWrite?: (member: View) => Problem | undefined;
  /** Returns the problem of a member that is serving requests now, but is likely to crash again. */
  readonly findCrashProblem?: (member: View) => Problem | undefined;
}
