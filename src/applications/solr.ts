/** Describes SolrCloud. Sources: its `ZkStateReader`, `ZkShardTerms` and `LeaderElector`. Pure. */
import { advice, cmd, type Suggestion } from '../runtime/text/suggestion.js';
import { namedSubject, type Application } from './application.js';
import { fieldsOf, jsonFieldReader, parseFields } from './json-data.js';
import type { Site, UndoRules } from './undo-rules.js';

const collection = namedSubject('collection');

/** Returns a Solr candidate's name, such as `10.0.0.1:8983_solr`, from the name of its znode, which has no data. */
export const solrCandidateName = (name: string): string | null => /^-?[0-9]+-(.+)-n_/.exec(name)?.[1] ?? null;

/** Returns the shard, name and node of each replica in a `state.json`, or undefined if it is compressed or damaged. */
function listReplicas(state: Buffer): string[] | undefined {
  const collections = parseFields(state);
  if (!collections) return undefined;
  const shards = Object.values(collections).flatMap((each) => Object.entries(fieldsOf(fieldsOf(each)['shards'])));
  return shards.flatMap(([shardName, shard]) => {
    const replicas = Object.entries(fieldsOf(fieldsOf(shard)['replicas']));
    return replicas.map(([name, replica]) => `${shardName} ${name} ${String(fieldsOf(replica)['node_name'])}`);
  });
}

/** Solr deletes a replica that `state.json` does not have, and may elect one that has since been removed. */
function changesReplicas(current: Buffer, next: Buffer): boolean {
  const before = listReplicas(current);
  const after = listReplicas(next);
  if (!before || !after) return true;
  return before.length !== after.length || before.some((replica) => !after.includes(replica));
}

/** Returns the replicas with the highest term of a shard, which are those that may become its leader. */
function listEligible(terms: Buffer): string[] {
  const entries = Object.entries(parseFields(terms) ?? {});
  const highest = Math.max(...entries.map(([, term]) => Number(term)));
  return entries.filter(([, term]) => term === highest).map(([replica]) => replica);
}

function promotesLaggingReplica(current: Buffer, next: Buffer): boolean {
  const upToDate = listEligible(current);
  return listEligible(next).some((replica) => !upToDate.includes(replica));
}

/** Returns the address of a running node that has a replica of a collection. Some releases do not store it. */
function findBaseUrl(state: Readonly<Record<string, unknown>>, liveNodes: readonly string[]): string {
  const shards = Object.values(fieldsOf(state['shards']));
  const replicas = shards.flatMap((shard) => Object.values(fieldsOf(fieldsOf(shard)['replicas'])).map(fieldsOf));
  const url = String(replicas.find((replica) => liveNodes.includes(String(replica['node_name'])))?.['base_url']);
  return /^https?:\/\//.test(url) ? url : 'SOLR_URL';
}

async function listReloads(configsets: readonly string[], site: Site): Promise<Suggestion[]> {
  const liveNodes = await site.list('/live_nodes');
  const commands: Suggestion[] = [];
  for (const name of await site.list('/collections')) {
    const state = fieldsOf(parseFields(await site.read(`/collections/${name}/state.json`))?.[name]);
    // Solr 8 has the configset in the collection's own znode.
    const configset = state['configName'] ?? parseFields(await site.read(`/collections/${name}`))?.['configName'];
    // A collection with a compressed or unreadable state may use any configset.
    if (typeof configset === 'string' && !configsets.includes(configset)) continue;
    const url = `${findBaseUrl(state, liveNodes)}/admin/collections?action=RELOAD&name=${encodeURIComponent(name)}`;
    commands.push(advice`  ${cmd`curl ${url}`}`);
  }
  if (commands.length === 0) return [];
  return [
    'A collection reads restored files only when it is reloaded:',
    ...commands,
    'If a node has started since the accident and could not load a replica, restart that node.',
  ];
}

const UNDO: UndoRules = {
  bookkeeping:
    /\/(?:overseer|overseer_elect|live_nodes|collections\/[^/]+\/(?:state\.json|terms|leaders|leader_elect))(?:\/.+)?$/s,
  losses: [
    {
      path: /\/collections\/([^/]+)\/state\.json$/,
      subject: collection,
      applies: ({ kinds }) => kinds.includes('created'),
      describe: (collections) =>
        `Each Solr node that saw the znodes disappear has deleted the documents of ${collections}. No undo brings them back`,
    },
    {
      path: /\/configs\/([^/]+)\/.+$/s,
      subject: namedSubject('configset'),
      applies: ({ kinds }) => kinds.includes('data'),
      describe: (configsets) =>
        `Documents that Solr has indexed with the wrong files of ${configsets} stay as they are, until you index them again`,
    },
  ],
  followUps: [
    {
      path: /\/(?:overseer|overseer_elect|live_nodes|collections)$/,
      after: ['created', 'acl'],
      list: () => ['Restart the Solr nodes one at a time, because the overseer stops at its first error.'],
    },
    { path: /\/configs\/([^/]+)\/.+$/s, after: ['created', 'data', 'removed'], list: listReloads },
  ],
};

export const SOLR: Application<'solr-overseer' | 'solr-shard'> = {
  name: 'Solr',
  page: 'solr.md',
  anchors: ['/live_nodes', '/overseer_elect'],
  liveProcess: /\/live_nodes\/[^/]+$/,
  processes: { parent: '/live_nodes' },
  vitalZnodes: [
    { path: /\/collections\/([^/]+)$/, subject: collection, isEssential: true },
    {
      path: /\/collections\/([^/]+)\/state\.json$/,
      subject: collection,
      isEssential: true,
      isSetback: changesReplicas,
    },
    { path: /\/collections\/([^/]+)\/terms\/[^/]+$/, subject: collection, isSetback: promotesLaggingReplica },
  ],
  removal: {
    loss: 'A running Solr then deletes the documents from its disks, and no undo brings them back',
    advice: 'To keep them, stop all Solr nodes first, and restore the znodes before you start them',
  },
  setback: {
    loss: 'Solr deletes the documents of every replica that is not in ZooKeeper',
    before: 'Stop all Solr nodes first',
    after: 'before you start them',
  },
  undo: UNDO,
  elections: [
    {
      recipe: 'solr-overseer',
      path: /\/overseer_elect\/leader$/,
      read: jsonFieldReader('id'),
      candidates: (path) => path.replace(/leader$/, 'election'),
      readCandidate: (_, name) => solrCandidateName(name),
    },
    {
      recipe: 'solr-shard',
      path: /\/collections\/[^/]+\/leaders\/[^/]+(\/leader)?$/,
      read: jsonFieldReader('core', 'node_name'),
      candidates: (path) => path.replace(/\/leaders\/([^/]+)(\/leader)?$/, '/leader_elect/$1/election'),
      readCandidate: (_, name) => solrCandidateName(name),
    },
  ],
};
