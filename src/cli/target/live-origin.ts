/** Selects the files of a target's running servers. */
import type { HistoryOrigin } from '../../operations/backup/index.js';
import type { Connection, InspectorOptions } from '../../servers/connection/index.js';

/** Returns the origin for `cluster` if zkd manages the servers, and otherwise for the servers of the connection. */
export async function liveOrigin(
  cluster: string | undefined,
  connect: () => Promise<Connection>,
  inspectorOptions: InspectorOptions,
): Promise<HistoryOrigin> {
  return cluster === undefined ? { connection: await connect(), inspectorOptions } : { cluster };
}
