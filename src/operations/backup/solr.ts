/** Warns about the damage that Apache Solr does if the data in its ZooKeeper is replaced while it runs. */
import type { ActionContext } from '../../action-context.js';
import { readEphemeralPaths } from '../../cluster/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** Every SolrCloud has these znodes, at the root or below a chroot. Each running node has an ephemeral one there. */
const SOLR_PATH = /\/(?:live_nodes|overseer_elect)(?:\/|$)/;

export const isSolrPath = (path: string): boolean => SOLR_PATH.test(path);

/**
 * Warns unless nothing points to Solr. The restored data alone cannot show that, because it may be older than Solr. Nor
 * can the current clients, because Solr may be about to reconnect.
 */
export async function warnAboutSolr(name: string, restoresSolrData: boolean, context: ActionContext): Promise<void> {
  if (!restoresSolrData && !(await mayHaveSolrClient(name, context))) return;
  context.observer.warn(
    `If Apache Solr uses ensemble "${name}", stop Solr until the restore has finished. ` +
      'A running Solr deletes the documents of every collection that is not in the restored data',
    'urgent',
  );
}

async function mayHaveSolrClient(name: string, context: ActionContext): Promise<boolean> {
  try {
    return (await readEphemeralPaths(name, context))?.some(isSolrPath) ?? true;
  } catch (error) {
    context.signal.throwIfAborted();
    logIgnoredError('A restore does not need the clients of the ensemble', error);
    return true;
  }
}
