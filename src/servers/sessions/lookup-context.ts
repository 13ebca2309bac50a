/** The context that all lookups of owners share. */
import type { ConnectedSession, InspectorOptions } from '../connection/index.js';

/** What is needed to look up who owns a session, a lock or a znode. */
export interface LookupContext extends ConnectedSession, InspectorOptions {
  readonly signal: AbortSignal;
  /** Called if the result is incomplete, because something could not be read. */
  readonly onPartial: () => void;
  /** Called, besides a warning, before a request that can block a server. */
  readonly onBlockingRequest?: () => void;
}

/** The part of a lookup context that is available without a session. */
export type SessionlessLookupContext = Omit<LookupContext, 'session'>;
