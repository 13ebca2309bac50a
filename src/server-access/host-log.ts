/** Reads the log file of a server through its shell. */
import type { LogOptions, ServerAccess, ServerLog } from './server-access.js';
import { Unavailable } from './unavailable.js';

export async function readHostLog(_server: ServerAccess, _options: LogOptions): Promise<ServerLog | Unavailable> {
  return new Unavailable("requires the server's log");
}
