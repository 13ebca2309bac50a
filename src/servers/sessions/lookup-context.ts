/** The context that all lookups of owners share. */
import { ignoreError } from '../../runtime/ignore-error.js';
import type { ConnectedSession, DistinctServer, InspectorOptions } from '../connection/index.js';

/** What is needed to look up who owns a session, a lock or a znode. */
export interface LookupContext extends ConnectedSession, InspectorOptions {
  readonly signal: AbortSignal;
  /** Called if the result is incomplete, because something could not be read. */
  readonly onPartial: () => void;
  /** Called, besides a warning, before a request that can block a server. */
  readonly onBlockingRequest?: () => void;
  /** The search for the servers, if it has already begun. */
  readonly serverSearch?: Promise<DistinctServer[]>;
}

/** The part of a lookup context that is available without a session. */
export type SessionlessLookupContext = Omit<LookupContext, 'session'>;

/**
 * Searches for the servers while `work` reads znodes. The session must be open, because a query could otherwise take
 * the last connection that `maxClientCnxns` leaves for it.
 */
export async function withServerSearch<T>(
  lookup: LookupContext,
  work: (lookup: LookupContext) => Promise<T>,
): Promise<T> {
  const end = new AbortController();
  const serverSearch = lookup.connection.findServers(AbortSignal.any([lookup.signal, end.signal]));
  serverSearch.catch(ignoreError('Work that needs the servers gets the error'));
  try {
    return await work({ ...lookup, serverSearch });
  } finally {
    end.abort();
  }
}

export const serversOf = ({ serverSearch, connection, signal }: SessionlessLookupContext): Promise<DistinctServer[]> =>
  serverSearch ?? connection.findServers(signal);
