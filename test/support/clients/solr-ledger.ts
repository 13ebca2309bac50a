/**
 * A ledger of the documents that Solr has acknowledged. Check it after a restart of Solr, because a running node can
 * answer from files that it has deleted.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { SOLR_POLL } from './solr-node.js';
import type { Replica, SolrCloud } from './solr.js';

const INDEXING_INTERVAL_MS = 500;

interface Documents {
  readonly response: { readonly docs: readonly { readonly id: string }[] };
}

const idsOf = ({ response }: Documents): Set<string> => new Set(response.docs.map(({ id }) => id));

async function searchReplica({ node, core }: Replica): Promise<Set<string>> {
  return idsOf(await node.request(`${core}/select?q=*:*&fl=id&rows=1000000&distrib=false`));
}

export class SolrLedger {
  readonly #cloud: SolrCloud;
  readonly #ids: Map<string, readonly string[]>;

  constructor(cloud: SolrCloud, ids: ReadonlyMap<string, readonly string[]> = new Map()) {
    this.#cloud = cloud;
    this.#ids = new Map(ids);
  }

  get collections(): string[] {
    return [...this.#ids.keys()];
  }

  get size(): number {
    return [...this.#ids.values()].flat().length;
  }

  /** Returns an independent ledger with the same documents. */
  copy(): SolrLedger {
    return new SolrLedger(this.#cloud, this.#ids);
  }

  /** Indexes new documents without a commit. Rejects unless Solr acknowledges them. */
  async add(collection: string, count: number): Promise<void> {
    const ids = Array.from({ length: count }, () => randomUUID());
    const documents = ids.map((id) => ({ id }));
    await this.#cloud.runningNode.request(`${collection}/update`, documents);
    this.#ids.set(collection, [...(this.#ids.get(collection) ?? []), ...ids]);
  }

  /** Keeps indexing while `action` runs, and ignores the requests that Solr rejects. */
  async addDuring(collection: string, action: () => Promise<unknown>): Promise<void> {
    const stopping = new AbortController();
    const keepAdding = async (): Promise<void> => {
      while (!stopping.signal.aborted) {
        await this.add(collection, 10).catch(() => undefined);
        await sleep(INDEXING_INTERVAL_MS);
      }
    };
    await Promise.all([keepAdding(), action().finally(() => stopping.abort())]);
  }

  /** Counts the documents that a lookup by id does not find, or that a replica of their shard does not have. */
  async countMissing(collection: string): Promise<number> {
    const expected = this.#ids.get(collection) ?? [];
    const replicas = await this.#cloud.listReplicas(collection);
    if (replicas.length === 0 || replicas.some(({ isActive }) => !isActive)) return expected.length;
    const { runningNode } = this.#cloud;
    await runningNode.request(`${collection}/update?commit=true`);
    // Unlike a search, a lookup depends on the hash ranges of the shards.
    const lookup = new URLSearchParams({ ids: expected.join(','), fl: 'id' });
    const routed = idsOf(await runningNode.request(`${collection}/get`, lookup));
    const contents = await Promise.all(replicas.map(async (one) => ({ ...one, ids: await searchReplica(one) })));
    const isReplicated = (id: string): boolean => {
      const holder = contents.find(({ ids }) => ids.has(id));
      return holder !== undefined && contents.every(({ shard, ids }) => shard !== holder.shard || ids.has(id));
    };
    return expected.filter((id) => !routed.has(id) || !isReplicated(id)).length;
  }

  /** Checks that all collections accept new documents, and have all acknowledged ones. */
  async expectComplete(): Promise<void> {
    await this.#cloud.waitUntilActive();
    for (const collection of this.collections) {
      await this.add(collection, 10);
      // An active replica can have another recovery queued, during which it ignores the commit.
      const options = { ...SOLR_POLL, message: `the documents that ${collection} has lost` };
      await expect.poll(() => this.countMissing(collection), options).toBe(0);
    }
  }
}
