/** Refreshes the servers, TLS files and credentials of a session between two attempts to connect. */
import { sharesServer } from '../connect-string.js';
import type { SessionOptions } from '../port.js';

/** Returns the options for the next attempt. */
export async function refreshOptions(options: SessionOptions): Promise<SessionOptions> {
  if (!options.refresh) return options;
  const { servers: allowed = options.servers, ...current } = await options.refresh();
  return { ...options, ...current, servers: options.servers.filter((server) => sharesServer([server], allowed)) };
}
