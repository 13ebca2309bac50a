/** A SolrCloud of real nodes, and its Collections API. Tests that use it belong to the group `solr`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, vi } from 'vitest';
import { SOLR_POLL, SolrNode } from './solr-node.js';

/** A folder with the smallest configset for the documents of a ledger. */
export const CONFIGSET = fileURLToPath(new URL('solr-configset', import.meta.url));

interface ReplicaState {
  readonly core: string;
  readonly node_name: string;
  readonly state: string;
  readonly leader?: string;
}

interface ClusterStatus {
  readonly collections: Record<string, { shards: Record<string, { replicas: Record<string, ReplicaState> }> }>;
  readonly live_nodes: string[];
}

export interface Replica {
  readonly name: string;
  readonly collection: string;
  readonly shard: string;
  readonly core: string;
  readonly node: SolrNode;
  readonly isActive: boolean;
  readonly isLeader: boolean;
}

export interface CollectionLayout {
  readonly configset: string;
  readonly shards: number;
  readonly replicas: number;
}

export class SolrCloud {
  /** The addresses and the chroot that the nodes get at their next start. */
  zkHost: string;
  javaOptions: readonly string[] = [];
  readonly nodes: readonly SolrNode[];
  /** A temporary folder, which a test can use for its own files. */
  readonly folder: string;

  private constructor(zkHost: string, nodes: readonly SolrNode[], folder: string) {
    this.zkHost = zkHost;
    this.nodes = nodes;
    this.folder = folder;
  }

  /** Creates stopped nodes for the current test. If it fails and ZKD_KEEP_FAILED is set, their files stay. */
  static async create(zkHost: string, size: number): Promise<SolrCloud> {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-solr-'));
    const folders = Array.from({ length: size }, (_, index) => join(folder, `node-${index + 1}`));
    const cloud = new SolrCloud(zkHost, await Promise.all(folders.map((one) => SolrNode.create(one))), folder);
    onTestFinished(async ({ task }) => {
      await cloud.stop('SIGKILL');
      const isKept = task.result?.state === 'fail' && process.env['ZKD_KEEP_FAILED'] !== undefined;
      if (!isKept) await rm(folder, { recursive: true });
    });
    return cloud;
  }

  get runningNode(): SolrNode {
    return this.nodes.find((node) => node.isRunning) ?? expect.unreachable('no node of Solr is running');
  }

  /** Starts those of the nodes that are stopped. Their cores may still be loading afterwards. */
  async start(nodes: readonly SolrNode[] = this.nodes): Promise<void> {
    const stopped = nodes.filter((node) => !node.isRunning);
    await Promise.all(stopped.map((node) => node.start(this.zkHost, this.javaOptions)));
  }

  async stop(signal?: 'SIGKILL'): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop(signal)));
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
    await this.waitUntilActive();
  }

  /** Calls the Collections API. */
  async admin<T>(action: string, parameters: Readonly<Record<string, string>> = {}): Promise<T> {
    const query = new URLSearchParams({ action, ...parameters });
    const response = await this.runningNode.request<T & { failure?: unknown }>('admin/collections', query);
    expect(response.failure, action).toBeUndefined();
    return response;
  }

  async createCollection(name: string, { configset, shards, replicas }: CollectionLayout): Promise<void> {
    const layout = { numShards: String(shards), replicationFactor: String(replicas) };
    await this.admin('CREATE', { name, 'collection.configName': configset, ...layout });
    await this.waitUntilActive();
  }

  /** Replaces a replica with a new one on `target`, which may be its own node. */
  async moveReplica({ collection, shard, name }: Replica, target: SolrNode): Promise<void> {
    await this.admin('ADDREPLICA', { collection, shard, node: target.name });
    await this.waitUntilActive();
    await this.admin('DELETEREPLICA', { collection, shard, replica: name });
    await this.waitUntilActive();
  }

  /** Returns the replicas that ZooKeeper lists, of one collection or of all. */
  async listReplicas(only?: string): Promise<Replica[]> {
    const { cluster } = await this.admin<{ cluster: ClusterStatus }>('CLUSTERSTATUS');
    const shards = Object.entries(cluster.collections)
      .filter(([collection]) => only === undefined || collection === only)
      .flatMap(([collection, state]) => Object.entries(state.shards).map((entry) => [collection, ...entry] as const));
    return shards.flatMap(([collection, shard, { replicas }]) =>
      Object.entries(replicas).map(([name, { core, node_name: nodeName, state, leader }]) => ({
        name,
        collection,
        shard,
        core,
        node: this.nodes.find((node) => node.name === nodeName) ?? expect.unreachable(`${nodeName} is unknown`),
        isActive: state === 'active' && cluster.live_nodes.includes(nodeName),
        isLeader: leader === 'true',
      })),
    );
  }

  /** Waits until the replicas on the running nodes are active, and have a leader among them. */
  async waitUntilActive(collection?: string): Promise<void> {
    await vi.waitFor(async () => {
      const replicas = (await this.listReplicas(collection)).filter(({ node }) => node.isRunning);
      const hasLeader = (replica: Replica): boolean =>
        replicas.some(
          (other) => other.isLeader && other.collection === replica.collection && other.shard === replica.shard,
        );
      const waiting = replicas.filter((replica) => !replica.isActive || !hasLeader(replica));
      expect(waiting.map(({ core }) => core)).toEqual([]);
    }, SOLR_POLL);
  }
}
