/** The access to servers of which zkd can reach only the client port. */
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

const LOG_REQUIRED = "requires the server's log";
const OTHER_PLATFORMS =
  "use --kube NAMESPACE/NAME for Kubernetes, or add --exec-via 'ssh %h sudo -n -u zookeeper' for VMs";
const FOR_CONTAINER = 'For a container, use --docker NAME, and set --docker-host if it is on another engine';

/** Returns an access whose parts are all unavailable. */
export function withoutAccess(reason: Unavailable, withoutLog: Unavailable = reason): ServerAccess {
  return {
    readRuntime: async () => reason,
    readLog: async () => withoutLog,
    async *streamLog() {
      yield withoutLog;
    },
    openShell: async () => reason,
    openFiles: async () => reason,
  };
}

function withoutPlatform(reason: string, fix: string): ServerAccess {
  return withoutAccess(new Unavailable(reason, { fix }), new Unavailable(LOG_REQUIRED, { fix }));
}

/** For a server whose container was not found. */
export const NO_CONTAINER: ServerAccess = withoutPlatform(
  "requires access to the server's container or host",
  `To let zkd reach the server, ${OTHER_PLATFORMS}. ${FOR_CONTAINER}`,
);

/** For a server at an address of this machine, whose container was not found. */
export const ON_THIS_MACHINE: ServerAccess = withoutPlatform(
  "requires access to the server's container or host",
  `If the server runs on this machine, add --exec-via env. Otherwise ${OTHER_PLATFORMS}. ${FOR_CONTAINER}`,
);

/** For a member that only the configuration of the selected containers lists. */
export const NOT_SELECTED: ServerAccess = withoutPlatform(
  'it is not one of the containers that --docker selects',
  'Pass the whole compose project to --docker. If this container has been removed, let compose create it again',
);

/** For a server behind a tunnel, whose address says nothing about the containers of the engine. */
export const BEHIND_TUNNEL: ServerAccess = withoutPlatform(
  "requires access to the server's container or host, which a tunnel does not provide",
  `To let zkd reach the server, ${OTHER_PLATFORMS}`,
);
