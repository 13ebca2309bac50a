/** Describes SolrCloud. Sources: its `ZkStateReader`, `ZkShardTerms` and `LeaderElector`. Pure. */
import { namedSubject, type Application } from './application.js';
import { fieldsOf, jsonFieldReader, parseFields } from './json-data.js';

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

export const SOLR: Application<'solr-overseer' | 'solr-shard'> = {
  name: 'Solr',
  page: 'docs/solr.md',
  anchors: ['/live_nodes', '/overseer_elect'],
  liveProcess: /\/live_nodes\/[^/]+$/,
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
