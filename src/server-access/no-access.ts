/** The access to servers of which zkd can reach only the client port. */
import { withoutContainer } from './container-access.js';
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

const LOG_REQUIRED = "requires the server's log";

function denyAccess(withoutLog: Unavailable, withoutOtherParts: Unavailable): ServerAccess {
  return {
    readRuntime: async () => withoutOtherParts,
    readLog: async () => withoutLog,
    openShell: async () => withoutOtherParts,
    openFiles: async () => withoutOtherParts,
  };
}

/** For a server whose container was not found. */
export const NO_CONTAINER: ServerAccess = denyAccess(
  new Unavailable(LOG_REQUIRED, { fix: 'Set --docker-host to the engine that runs its container' }),
  withoutContainer(),
);

/** For a server behind a tunnel, whose address says nothing about the containers of the engine. */
export const BEHIND_TUNNEL: ServerAccess = denyAccess(
  new Unavailable(LOG_REQUIRED),
  new Unavailable("requires access to the server's container, which a tunnel does not provide"),
);
