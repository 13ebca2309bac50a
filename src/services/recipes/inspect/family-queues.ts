/** Builds the queue of each family of recipes from the znodes of a path. Pure. */
import { solrCandidateName } from '../../../applications/index.js';
import { readPermits } from '../../../servers/sessions/index.js';
import { joinPath, nodeName, parentPath } from '../../../zookeeper/index.js';
import { type LockKind, type QueuedNode, type Recipe } from './contender.js';
import { latchRecipe } from './known-systems.js';
import { groupByFamily, kazooQueuePath, RECIPE_BY_FAMILY, type ContenderName, type RecipeFamily } from './layouts.js';
import { groupWithLookalikes } from './lookalikes.js';
import { buildSharedQueue, findAwaitedFamily, isGoContender, sharedQueueWarnings } from './mixed-recipes.js';
import { numberWarnings } from './number-warnings.js';
import { buildSemaphoreQueue, type QueueEntry } from './queue.js';
import { textOf, type LockZnode, type LockZnodes } from './lock-znodes.js';
import { compare } from '../../../runtime/compare.js';

export type Topic = 'lock' | 'election';

/** The contenders of one family, which is a group of recipes that exclude each other, and those that wait for them. */
export interface FamilyQueue {
  readonly family: RecipeFamily;
  readonly recipe: Recipe;
  readonly kind: LockKind;
  readonly topic: Topic | 'both';
  readonly capacity: number | null;
  /** The contenders, with the lock holders first. */
  readonly queue: readonly QueuedNode[];
  /** Whether listed contenders have vanished and no holder is left, so that it is unknown who has the lock. */
  readonly isChanging: boolean;
  readonly warnings: readonly string[];
}

const TOPIC_BY_FAMILY: Readonly<Record<RecipeFamily, FamilyQueue['topic']>> = {
  'curator-lock': 'both',
  'curator-read-write': 'lock',
  'curator-latch': 'election',
  'curator-lease': 'lock',
  'kazoo-lock': 'both',
  'kazoo-lease': 'lock',
  'zookeeper-lock': 'lock',
  'zookeeper-election': 'election',
  'solr-election': 'election',
  'mesos-election': 'election',
  'clickhouse-election': 'election',
  'bookkeeper-election': 'election',
  'hive-lock': 'lock',
  'ruby-lock': 'lock',
};

/** Returns the recipe of a family. If a lock recipe and an election recipe use the same names, `topic` decides. */
function recipeOf(
  family: RecipeFamily,
  topic: Topic,
  contenders: readonly ContenderName[],
  { path, nodes }: { readonly path: string; readonly nodes: NodesByName },
): Recipe {
  const isElection = topic === 'election';
  switch (family) {
    case 'curator-lock':
      if (contenders.every(isGoContender)) return 'go-zookeeper-lock';
      return isElection ? 'curator-selector' : 'curator-mutex';
    case 'kazoo-lock':
      if (contenders.some(({ mode }) => mode === 'read')) return 'kazoo-read-write';
      return isElection ? 'kazoo-election' : 'kazoo-lock';
    case 'curator-latch':
      return latchRecipe(path, nodes.get(contenders[0]?.name ?? '')?.data ?? null);
    case 'solr-election':
      return path.includes('/overseer_elect') ? 'solr-overseer' : 'solr-shard';
    default:
      return RECIPE_BY_FAMILY[family];
  }
}

/** Returns one queue for each recipe family in the path, the oldest first, and the names that are not contenders. */
export function readQueues(
  znodes: LockZnodes,
  topic: Topic,
): { readonly queues: FamilyQueue[]; readonly others: readonly string[] } {
  const { children, semaphore, path } = znodes;
  const { groups, others } = groupNodes(children, vanishedNamesIn(znodes, path));
  const nodes = indexByName(children);
  const kazoo = buildKazooSemaphore(znodes, groups.get('kazoo-lease') ?? [], nodes);
  const curator = semaphore ? buildCuratorSemaphore(znodes, semaphore) : undefined;
  const locks = buildLockQueues(groups, topic, { nodes, path, nowMs: znodes.nowMs });
  const all = [curator, kazoo, ...locks].filter((group) => group !== undefined);
  const parts = semaphore ? ['locks', 'leases'] : [];
  // Every ISO 8601 time sorts before "9".
  const oldestTimeOf = ({ queue }: FamilyQueue): string =>
    queue.reduce((oldest, { since }) => (since < oldest ? since : oldest), '9');
  return {
    queues: all.sort((a, b) => compare(oldestTimeOf(a), oldestTimeOf(b)) || compareFirstNumbers(a, b)),
    others: others.filter((name) => !parts.includes(name)),
  };
}

/** Groups znodes by family. Those that have vanished count as ephemeral. */
function groupNodes(nodes: readonly LockZnode[], vanished: readonly string[] = []): ReturnType<typeof groupByFamily> {
  const persistent = new Set(nodes.filter(({ stat }) => stat.ephemeralOwner === null).map(({ name }) => name));
  return groupWithLookalikes([...nodes.map(({ name }) => name), ...vanished], (name) => !persistent.has(name));
}

/** Compares queues by the sequence numbers of their first contenders, which share the counter of the path. */
export const compareFirstNumbers = (a: FamilyQueue, b: FamilyQueue): number =>
  (a.queue[0]?.sequence ?? 0) - (b.queue[0]?.sequence ?? 0);

const vanishedNamesIn = ({ vanished }: LockZnodes, parent: string): string[] =>
  vanished.filter((path) => parentPath(path) === parent).map(nodeName);

type NodesByName = ReadonlyMap<string, LockZnode>;

const indexByName = (nodes: readonly LockZnode[]): NodesByName => new Map(nodes.map((node) => [node.name, node]));

interface QueueSource {
  readonly nodes: NodesByName;
  readonly path: string;
  readonly nowMs: number;
}

/** Returns the queues of the families whose contenders are numbered children of the path. */
function buildLockQueues(
  groups: ReadonlyMap<RecipeFamily, readonly ContenderName[]>,
  topic: Topic,
  source: QueueSource,
): FamilyQueue[] {
  const exists = ({ name }: ContenderName): boolean => source.nodes.has(name);
  const existing = new Map(Array.from(groups, ([family, listed]) => [family, listed.filter(exists)]));
  const awaitedFamily = findAwaitedFamily(existing);
  return [...groups].flatMap(([family, listed]) => {
    if (family === 'kazoo-lease') return [];
    if (family === 'curator-lock' && awaitedFamily !== undefined) return [];
    const contenders = existing.get(family) ?? [];
    const followers = family === awaitedFamily ? (existing.get('curator-lock') ?? []) : [];
    return buildLockQueue(family, topic, { listed, contenders, followers }, source);
  });
}

interface QueueMembers {
  /** The family's contenders, including those that have vanished. */
  readonly listed: readonly ContenderName[];
  readonly contenders: readonly ContenderName[];
  /** The contenders of another family that wait in this queue. */
  readonly followers: readonly ContenderName[];
}

function buildLockQueue(
  family: RecipeFamily,
  topic: Topic,
  { listed, contenders, followers }: QueueMembers,
  { nodes, path, nowMs }: QueueSource,
): FamilyQueue {
  const isChanging = contenders.length === 0;
  const samples = isChanging ? listed : contenders;
  const recipe = recipeOf(family, topic, samples, { path, nodes });
  const isReadWrite = samples.some(({ mode }) => mode === 'read' || mode === 'write');
  const isLeader =
    TOPIC_BY_FAMILY[family] === 'election' || (topic === 'election' && TOPIC_BY_FAMILY[family] === 'both');
  const modeOf = ({ mode }: ContenderName): QueuedNode['mode'] => {
    if (isLeader) return 'leader';
    return isReadWrite && mode === 'exclusive' ? 'write' : mode;
  };
  const queue = buildSharedQueue(contenders, followers).map((entry) =>
    toQueuedNode(entry, nodes, { nowMs, mode: modeOf(entry.contender) }),
  );
  return {
    family,
    recipe,
    kind: isReadWrite ? 'read-write' : 'mutex',
    topic: TOPIC_BY_FAMILY[family],
    capacity: isReadWrite ? null : 1,
    queue,
    isChanging,
    warnings: [
      ...warningsOf([...contenders, ...followers], queue),
      ...writerSessionWarnings(queue),
      ...sharedQueueWarnings(contenders, followers),
    ],
  };
}

/**
 * Returns a warning for each reader in the writer's session. A thread that has Curator's write lock may also take the
 * read lock, but the znodes do not distinguish threads.
 */
function writerSessionWarnings(queue: readonly QueuedNode[]): string[] {
  const [writer] = queue;
  if (writer?.mode !== 'write' || writer.session === null) return [];
  return queue
    .filter(
      ({ mode, session, waitsFor }) => mode === 'read' && session === writer.session && waitsFor[0] === writer.node,
    )
    .map(
      ({ node }) =>
        `"${nodeName(node)}" is a reader in the same session as the writer: it also holds the lock if both are in the same thread`,
    );
}

function buildCuratorSemaphore(
  znodes: LockZnodes,
  { locks, leases }: NonNullable<LockZnodes['semaphore']>,
): FamilyQueue | undefined {
  const { path, nowMs } = znodes;
  const nodes = indexByName([...locks, ...leases]);
  const granted = groupNodes(leases).groups.get('curator-lease') ?? [];
  const waiting = groupNodes(locks).groups.get('curator-lock') ?? [];
  const vanished = ['locks', 'leases'].flatMap((part) => vanishedNamesIn(znodes, joinPath(path, part)));
  const isChanging = granted.length === 0 && vanished.length > 0;
  if (granted.length + waiting.length === 0 && !isChanging) return undefined;
  const sessionOf = (name: string): string | null => nodes.get(name)?.stat.ephemeralOwner ?? null;
  // Curator does not store the capacity; zkd writes it to its leases, and follows the lowest number.
  const lowestPermits = (names: readonly string[]): number | null => {
    const permits = names.flatMap((name) => readPermits(nodes.get(name)?.data ?? new Uint8Array()) ?? []);
    return permits.length === 0 ? null : Math.min(...permits);
  };
  const limit = lowestPermits(granted.map(({ name }) => name));
  const entries = buildSemaphoreQueue({ leases: granted, waiting, capacity: limit, sessionOf });
  // The first waiter has a lease too, but its number does not apply to those that hold one already.
  const holders = entries.filter(({ position }) => position === 0);
  const capacity = lowestPermits(holders.map(({ contender }) => contender.name)) ?? limit;
  const queue = entries.map((entry) => toQueuedNode(entry, nodes, { nowMs, mode: 'lease' }));
  const warnings = warningsOf([...granted, ...waiting], queue);
  return {
    family: 'curator-lease',
    recipe: 'curator-semaphore',
    kind: 'semaphore',
    topic: 'lock',
    capacity,
    queue,
    isChanging,
    warnings,
  };
}

/**
 * Returns the queue of a kazoo semaphore. kazoo stores the capacity only if it creates the semaphore's znode. Without
 * that number and without the sibling for the waiters, names of 32 hex digits could belong to anything else.
 */
function buildKazooSemaphore(
  znodes: LockZnodes,
  listed: readonly ContenderName[],
  nodes: NodesByName,
): FamilyQueue | undefined {
  const { path, node, nowMs } = znodes;
  const text = textOf(node.data) ?? '';
  const capacity = /^\d{1,9}$/.test(text) ? Number(text) : null;
  if (capacity === null && znodes.kazooQueue === null) return undefined;
  const kazooQueue = znodes.kazooQueue ?? [];
  const leases = listed.filter(({ name }) => nodes.has(name));
  const waiting = groupByFamily(kazooQueue.map(({ name }) => name)).groups.get('kazoo-lock') ?? [];
  const hasVanished = listed.length > leases.length || vanishedNamesIn(znodes, kazooQueuePath(path)).length > 0;
  const isChanging = leases.length === 0 && hasVanished;
  if (leases.length + waiting.length === 0 && !isChanging) return undefined;
  const all = new Map([...nodes, ...indexByName(kazooQueue)]);
  const sessionOf = (name: string): string | null => all.get(name)?.stat.ephemeralOwner ?? null;
  const createdAt = ({ name }: ContenderName): bigint => BigInt(nodes.get(name)?.stat.czxid ?? 0);
  const byAge = [...leases].sort((a, b) => compare(createdAt(a), createdAt(b)));
  // Unlike Curator, kazoo creates a lease only once it is granted.
  const entries = buildSemaphoreQueue({ leases: byAge, waiting, capacity: Infinity, sessionOf });
  const queue = entries.map((entry) => toQueuedNode(entry, all, { nowMs, mode: 'lease' }));
  return {
    family: 'kazoo-lease',
    recipe: 'kazoo-semaphore',
    kind: 'semaphore',
    topic: 'lock',
    capacity,
    queue,
    isChanging,
    warnings: warningsOf([...leases, ...waiting], queue),
  };
}

function toQueuedNode(
  { contender, position, waitsFor }: QueueEntry,
  nodes: NodesByName,
  { nowMs, mode }: { readonly nowMs: number; readonly mode: QueuedNode['mode'] },
): QueuedNode {
  const node = nodes.get(contender.name);
  const since = node?.stat.ctime ?? new Date(nowMs).toISOString();
  return {
    node: node?.path ?? contender.name,
    sequence: contender.number === null ? null : Number(contender.number),
    mode,
    session: node?.stat.ephemeralOwner ?? null,
    data: contender.family === 'solr-election' ? solrCandidateName(contender.name) : textOf(node?.data ?? null),
    since,
    ageMs: Math.max(0, nowMs - Date.parse(since)),
    position,
    waitsFor: waitsFor.map((name) => nodes.get(name)?.path ?? name),
  };
}

function warningsOf(names: readonly ContenderName[], queue: readonly QueuedNode[]): string[] {
  const orphanWarnings = queue
    .filter(({ session }) => session === null)
    .map(({ node }) => `"${nodeName(node)}" belongs to no session: it remains until it is removed manually`);
  return [...numberWarnings(names), ...orphanWarnings];
}
