/** The outdated folder of a deleted replica, as it stays on a node that was down during the deletion. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Replica } from '../../clients/solr.js';
import type { SolrSite } from './solr-site.js';

/** Saves the folder of a collection's only replica, adds documents, and moves the replica. Returns the deleted one. */
export async function prepareLeftover(site: SolrSite, collection: string): Promise<Replica> {
  const { cloud, ledger } = site;
  const [replica = expect.unreachable()] = await cloud.listReplicas(collection);
  await cp(join(replica.node.home, replica.core), site.pathOf(replica.core), { recursive: true });
  await ledger.add(collection, 200);
  await cloud.moveReplica(replica, cloud.nodes.find((node) => node !== replica.node) ?? expect.unreachable());
  return replica;
}

/** Puts the saved folder back. Its node notices it only at the next start. */
export function placeLeftover(site: SolrSite, { core, node }: Replica): Promise<void> {
  return cp(site.pathOf(core), join(node.home, core), { recursive: true });
}
