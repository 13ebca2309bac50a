/**
 * Recognizes elections of well-known systems. In most of them, one ephemeral node represents the leader. They are
 * identified by path and, if the data is text or JSON, by its form. Sources: `ZkData` of Kafka, `ZNodePaths` and
 * `MasterAddressTracker` of HBase, `ActiveStandbyElector` of Hadoop, `ActiveRMInfoProto` and
 * `CuratorBasedElectorService` of YARN, `CuratorElectionStream` of Marathon, `zookeeper.py` of Patroni,
 * `LeaderElectionService` of Pulsar, Solr's overseer. Pure.
 */
import { nodeName } from '../../zookeeper/index.js';
import type { Recipe } from './contender.js';
import { solrCandidate } from './layouts.js';
import { textOf } from './snapshot.js';

export interface KnownLeader {
  readonly recipe: Recipe;
  /** The leader's name as the system writes it; null if the data is not text. */
  readonly name: string | null;
  /** The path whose children are the next candidates; null if the system does not store them. */
  readonly candidates: string | null;
  /** Returns what a candidate's node says about it, by its data or its name; null if that is not text. */
  readonly readCandidate: (data: Buffer | null, name: string) => string | null;
}

interface KnownSystem {
  readonly recipe: Recipe;
  /** Matches the end of the path, because the beginning may be a chroot or configurable. */
  readonly path: RegExp;
  /** Away from its usual path: the name of the node, and other nodes beside it, by which the system is known. */
  readonly layout?: { readonly name: string; readonly beside: readonly string[] };
  /** Returns undefined if the data does not belong to this system. */
  readonly read: (data: Buffer | null) => string | null | undefined;
  readonly candidates?: (path: string) => string;
  readonly readCandidate?: KnownLeader['readCandidate'];
}

const anyText = (data: Buffer | null): string | undefined => textOf(data) || undefined;

/** A field of a JSON object, as text. */
const field =
  (...names: readonly string[]) =>
  (data: Buffer | null): string | undefined => {
    try {
      const document = JSON.parse(textOf(data) ?? '') as Record<string, unknown> | null;
      const value = names
        .map((name) => document?.[name])
        .find((one) => typeof one === 'string' || typeof one === 'number');
      return value === undefined ? undefined : String(value);
    } catch {
      return undefined;
    }
  };

/** The wire types of protocol buffers that these systems use. */
const VARINT = 0;
const LENGTH_DELIMITED = 2;

/**
 * Reads the fields of a protocol buffer by their numbers: texts and messages as bytes, numbers as numbers. Undefined if
 * the data is none.
 */
function protobufFields(data: Buffer): ReadonlyMap<number, Buffer | number> | undefined {
  const found = new Map<number, Buffer | number>();
  let position = 0;
  const readNumber = (): number => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = data[position];
      if (byte === undefined) return Number.NaN;
      position += 1;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  while (position < data.length) {
    const tag = readNumber();
    const number = readNumber();
    const wireType = tag % 8;
    if (Number.isNaN(number)) return undefined;
    if (wireType === VARINT) {
      found.set(tag >> 3, number);
    } else if (wireType === LENGTH_DELIMITED) {
      found.set(tag >> 3, data.subarray(position, position + number));
      position += number;
    } else {
      return undefined;
    }
  }
  return position === data.length ? found : undefined;
}

/** `host:port`, from the fields with these numbers; null if the data has another form. */
function serverIn(data: Buffer, hostField: number, portField: number): string | null {
  const fields = protobufFields(data);
  const host = fields?.get(hostField);
  const port = fields?.get(portField);
  return Buffer.isBuffer(host) && typeof port === 'number' ? `${host.toString()}:${port}` : null;
}

/** `ActiveNodeInfo` of HDFS. */
const hdfsNode = (data: Buffer | null): string | null => (data ? serverIn(data, 3, 4) : null);

/** `ActiveRMInfoProto` of YARN: the id of the resource manager, such as `rm1`. */
function yarnManager(data: Buffer | null): string | null {
  const id = data ? protobufFields(data)?.get(2) : undefined;
  return Buffer.isBuffer(id) ? textOf(id) : null;
}

/** HBase writes a header that ends with `PBUF`, and then a message whose first field is the `ServerName`. */
function hbaseServer(data: Buffer | null): string | null {
  const start = data?.indexOf('PBUF') ?? -1;
  const name = data && start !== -1 ? protobufFields(data.subarray(start + 4))?.get(1) : undefined;
  return Buffer.isBuffer(name) ? serverIn(name, 1, 2) : null;
}

const ELECTOR = { name: 'ActiveStandbyElectorLock', beside: [] };

const SYSTEMS: readonly KnownSystem[] = [
  {
    recipe: 'kafka-controller',
    path: /(^|\/)controller$/,
    read: (data) => {
      const id = field('brokerid')(data);
      return id === undefined ? undefined : `broker ${id}`;
    },
  },
  {
    recipe: 'solr-overseer',
    path: /\/overseer_elect\/leader$/,
    read: field('id'),
    candidates: (path) => path.replace(/leader$/, 'election'),
    readCandidate: (_, name) => solrCandidate(name),
  },
  {
    recipe: 'solr-shard',
    path: /\/collections\/[^/]+\/leaders\/[^/]+(\/leader)?$/,
    read: field('core', 'node_name'),
    candidates: (path) => path.replace(/\/leaders\/([^/]+)(\/leader)?$/, '/leader_elect/$1/election'),
    readCandidate: (_, name) => solrCandidate(name),
  },
  { recipe: 'pulsar', path: /\/loadbalance\/leader$/, read: field('serviceUrl', 'brokerId') },
  {
    recipe: 'patroni',
    path: /\/service\/[^/]+\/leader$/,
    layout: { name: 'leader', beside: ['members', 'initialize'] },
    read: anyText,
    readCandidate: (_, name) => name,
    candidates: (path) => path.replace(/leader$/, 'members'),
  },
  {
    recipe: 'hbase-master',
    path: /\/hbase[^/]*\/master$/,
    layout: { name: 'master', beside: [] },
    read: hbaseServer,
    candidates: (path) => path.replace(/master$/, 'backup-masters'),
    readCandidate: hbaseServer,
  },
  { recipe: 'hdfs-namenode', path: /\/hadoop-ha\/[^/]+\/ActiveStandbyElectorLock$/, layout: ELECTOR, read: hdfsNode },
  {
    recipe: 'yarn-resource-manager',
    path: /\/yarn-leader-election\/[^/]+\/ActiveStandbyElectorLock$/,
    layout: ELECTOR,
    read: yarnManager,
  },
];

/** Systems that use Curator's LeaderLatch, with the names that they write into their nodes. */
const LATCHES: readonly { readonly recipe: Recipe; readonly path: RegExp; readonly name: RegExp }[] = [
  { recipe: 'marathon', path: /\/leader-curator$/, name: /^\S+:\d+$/ },
  { recipe: 'yarn-resource-manager', path: /\/yarn-leader-election\/[^/]+$/, name: /^[\w.-]+$/ },
];

/** Returns the system that a latch belongs to, from its path and the data of one of its nodes. */
export const latchRecipe = (latchPath: string, data: Buffer | null): Recipe =>
  LATCHES.find(({ path, name }) => path.test(latchPath) && name.test(textOf(data) ?? ''))?.recipe ?? 'curator-latch';

/** Whether a path looks like the leader node of a known system. This needs no read. */
export const looksLikeLeader = (path: string): boolean =>
  SYSTEMS.some((system) => system.path.test(path) || system.layout?.name === nodeName(path));

/** Returns undefined if the node belongs to no known system. `path` includes the chroot. */
export function readLeader(
  path: string,
  data: Buffer | null,
  siblings: readonly string[] = [],
): KnownLeader | undefined {
  const usual = SYSTEMS.filter((system) => system.path.test(path));
  const alike = SYSTEMS.filter(
    ({ layout, read }) =>
      layout?.name === nodeName(path) && layout.beside.every((name) => siblings.includes(name)) && read(data),
  );
  for (const { recipe, read, candidates, readCandidate = textOf } of [...usual, ...alike]) {
    const name = read(data);
    if (name !== undefined) return { recipe, name, candidates: candidates?.(path) ?? null, readCandidate };
  }
  return undefined;
}

/** Where the candidates of an election are, if that is another path than its leader's. */
export function queueOf({ recipe, path }: { readonly recipe: Recipe; readonly path: string }): string | undefined {
  const queue = SYSTEMS.find((system) => system.recipe === recipe)?.candidates?.(path);
  return queue === path ? undefined : queue;
}
