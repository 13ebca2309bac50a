/** Lets several parts of a server be read through one shell, because each login may take a second. */
import type { ServerAccess } from './server-access.js';
import { openFilesThroughShell } from './shell-files.js';
import type { Shell } from './shell.js';

/** Returns an access that uses `shell` instead of starting another. Its parts must be read one after the other. */
export function withOpenShell(server: ServerAccess, shell: Shell): ServerAccess {
  const openShell = async (): Promise<Shell> => shell;
  return {
    kind: server.kind,
    clientPort: server.clientPort,
    host: server.host,
    options: server.options,
    readRuntime: () => server.readRuntime(),
    readLog: (options) => server.readLog(options),
    streamLog: (cursor, options) => server.streamLog(cursor, options),
    openShell,
    openFiles: (roots, scope) => openFilesThroughShell({ openShell }, roots, scope),
  };
}
