/** Warns about the applications that lose their own data if the data in their ZooKeeper is replaced while they run. */
import type { ActionContext } from '../../action-context.js';
import { readEphemeralPaths } from '../../cluster/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

export interface EndangeredApplication {
  /** Matches znodes that the application always has, at the root or below a chroot, and its ephemeral ones. */
  readonly paths: RegExp;
  readonly warning: string;
}

export const ENDANGERED_APPLICATIONS: readonly EndangeredApplication[] = [
  {
    paths: /\/(?:live_nodes|overseer_elect)(?:\/|$)/,
    warning:
      'If Apache Solr uses this ensemble, stop Solr until the restore has finished. ' +
      'A running Solr deletes the documents of every collection that is not in the restored data',
  },
  {
    paths: /\/(?:block_numbers|replicas\/[^/]+\/is_active)$/,
    warning:
      'If ClickHouse uses this ensemble, stop all inserts, and follow "ClickHouse after a restore" in docs/backup.md. ' +
      'With older metadata, its replicas can discard inserts that they acknowledge',
  },
];

/**
 * Warns about each application that something points to. The restored data alone is not enough, because it may be older
 * than the application. Nor are the current clients, because the application may be about to reconnect.
 */
export async function warnAboutApplications(
  name: string,
  inRestoredData: ReadonlySet<EndangeredApplication>,
  context: ActionContext,
): Promise<void> {
  const ephemeralPaths = await findEphemeralPaths(name, context);
  for (const application of ENDANGERED_APPLICATIONS) {
    const mayBeConnected = ephemeralPaths?.some((path) => application.paths.test(path)) ?? true;
    if (mayBeConnected || inRestoredData.has(application)) context.observer.warn(application.warning, 'urgent');
  }
}

async function findEphemeralPaths(name: string, context: ActionContext): Promise<readonly string[] | undefined> {
  try {
    return (await readEphemeralPaths(name, context)) ?? undefined;
  } catch (error) {
    context.signal.throwIfAborted();
    logIgnoredError('A restore does not need the clients of the ensemble', error);
    return undefined;
  }
}
