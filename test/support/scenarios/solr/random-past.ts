/** Gives a SolrCloud a random past, a backup of its ZooKeeper, and changes that this backup does not have. */
import type { SolrNode } from '../../clients/solr-node.js';
import type { Replica } from '../../clients/solr.js';
import type { Random } from '../../zab/random.js';
import { placeLeftover, prepareLeftover } from './leftover.js';
import type { SolrSite } from './solr-site.js';

export const LATER_CONFIGSET = 'orders';
export const LATER_ALIAS = 'latest';
export const LATER_SECURITY = '{"comment":"changed after the backup"}';

type Change = (site: SolrSite, random: Random) => Promise<void>;

/** Solr resends up to 100 updates to a replica, and otherwise copies the index. Both cases must occur. */
const pickCount = (random: Random): number => random.pick([10, 60, 400]);

const otherNode = ({ cloud }: SolrSite, node: SolrNode): SolrNode => cloud.nodes.find((one) => one !== node) ?? node;

const replaceLeader: Change = async ({ cloud, ledger }, random) => {
  const leader = random.pick((await cloud.listReplicas('shop')).filter(({ isLeader }) => isLeader));
  await cloud.moveReplica(leader, leader.node);
  await ledger.add('shop', pickCount(random));
};

const moveOnlyReplica: Change = async (site, random) => {
  const replica = random.pick(await site.cloud.listReplicas('logs'));
  await site.cloud.moveReplica(replica, otherNode(site, replica.node));
  await site.ledger.add('logs', pickCount(random));
};

const addCollection: Change = async (site, random) => {
  await site.uploadConfigset(LATER_CONFIGSET);
  const layout = { shards: 1 + random.below(3), replicas: 1 + random.below(2) };
  await site.cloud.createCollection('orders', { configset: LATER_CONFIGSET, ...layout });
  await site.cloud.admin('CREATEALIAS', { name: LATER_ALIAS, collections: 'orders' });
  await site.ledger.add('orders', pickCount(random));
};

/** Stops or kills a node, so that its replicas lose their elections and miss some documents. */
async function leaveBehind({ cloud, ledger }: SolrSite, node: SolrNode, random: Random): Promise<void> {
  await node.stop(random.pick(['SIGTERM', 'SIGKILL'] as const));
  await cloud.waitUntilActive();
  await ledger.add('shop', pickCount(random));
}

interface Past {
  /** The node whose replicas are behind at the end. It is stopped. */
  readonly lagging: SolrNode;
  /** A replica that was deleted before or after the backup, and whose folder is still there. */
  readonly leftover: Replica;
}

export async function playPast(site: SolrSite, random: Random): Promise<Past> {
  const { cloud, ledger } = site;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1 + random.below(2), replicas: 2 });
  await cloud.createCollection('logs', { configset: 'shop', shards: 1 + random.below(2), replicas: 1 });
  for (const collection of ['shop', 'logs']) await ledger.add(collection, pickCount(random));
  for (const change of random.sample([replaceLeader, moveOnlyReplica], random.below(2))) await change(site, random);

  await cloud.createCollection('archive', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('archive', 50);
  let leftover = random.chance(0.5) ? await prepareLeftover(site, 'archive') : undefined;

  // In the worst case, the backup says that only the node which later falls behind may lead.
  const lagging = random.pick(cloud.nodes);
  if (random.chance(0.5)) await leaveBehind(site, otherNode(site, lagging), random);
  await site.backUp();
  await cloud.start();
  await cloud.waitUntilActive();

  for (const change of random.sample([replaceLeader, moveOnlyReplica, addCollection], 3)) await change(site, random);
  leftover ??= await prepareLeftover(site, 'archive');
  await leaveBehind(site, lagging, random);
  await site.run('znode', 'set', `${site.chroot}/security.json`, LATER_SECURITY);
  await placeLeftover(site, leftover);
  return { lagging, leftover };
}
