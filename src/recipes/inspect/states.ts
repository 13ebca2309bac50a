/** Derives the state of locks and elections from the znodes of a path. Pure. */
import { readPermits } from '../../sessions/index.js';
import { nodeName } from '../../zookeeper/index.js';
import type { ElectionState, LockKind, LockState, QueuedNode, Recipe } from './contender.js';
import { latchRecipe } from './known-systems.js';
import { groupNames, solrCandidate, type ContenderName, type Family } from './layouts.js';
import { numberWarnings } from './number-warnings.js';
import { lineUpAll, lineUpLeases, type QueueEntry } from './queue.js';
import { textOf, type ReadNode, type Snapshot } from './snapshot.js';
import { compare } from '../../runtime/compare.js';

export type Topic = 'lock' | 'election';

/** The contenders of one family in a path. */
export interface Line {
  readonly family: Family;
  readonly recipe: Recipe;
  readonly kind: LockKind;
  readonly topic: Topic | 'both';
  readonly capacity: number | null;
  /** The contenders, with the lock holders first. */
  readonly queue: readonly QueuedNode[];
  readonly warnings: readonly string[];
}

const TOPICS: Readonly<Record<Family, Line['topic']>> = {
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

/** Returns the recipe of a family. Where names alone are ambiguous, the topic decides. */
function recipeOf(
  family: Family,
  topic: Topic,
  contenders: readonly ContenderName[],
  { path, nodes }: { readonly path: string; readonly nodes: Nodes },
): Recipe {
  const isElection = topic === 'election';
  switch (family) {
    case 'curator-lock':
      if (contenders.every(({ name }) => /^_c_[0-9a-f]{32}-/.test(name))) return 'go-zookeeper-lock';
      return isElection ? 'curator-selector' : 'curator-mutex';
    case 'kazoo-lock':
      if (contenders.some(({ mode }) => mode === 'read')) return 'kazoo-read-write';
      return isElection ? 'kazoo-election' : 'kazoo-lock';
    case 'curator-latch':
      return latchRecipe(path, nodes.get(contenders[0]?.name ?? '')?.data ?? null);
    case 'solr-election':
      return path.includes('/overseer_elect') ? 'solr-overseer' : 'solr-shard';
    default:
      return RECIPES_BY_FAMILY[family];
  }
}

const RECIPES_BY_FAMILY = {
  'curator-read-write': 'curator-read-write',
  'curator-lease': 'curator-semaphore',
  'kazoo-lease': 'kazoo-semaphore',
  'zookeeper-lock': 'zookeeper-lock',
  'zookeeper-election': 'zookeeper-election',
  'mesos-election': 'mesos-master',
  'clickhouse-election': 'clickhouse-replica',
  'bookkeeper-election': 'bookkeeper-auditor',
  'hive-lock': 'hive-lock',
  'ruby-lock': 'ruby-zk-lock',
} as const satisfies Partial<Record<Family, Recipe>>;

/** Returns all families in the path, the oldest first, and the names that belong to none. */
export function linesOf(
  snapshot: Snapshot,
  topic: Topic,
): { readonly lines: Line[]; readonly others: readonly string[] } {
  const { children, semaphore, path } = snapshot;
  const { groups, others } = groupNames(children.map(({ name }) => name));
  const nodes = byName(children);
  const lines = Array.from(groups, ([family, contenders]) =>
    family === 'kazoo-lease'
      ? kazooSemaphore(snapshot, contenders, nodes)
      : simpleLine(family, topic, contenders, { nodes, path, nowMs: snapshot.nowMs }),
  ).filter((line) => line !== undefined);
  const curator = semaphore && curatorSemaphore(snapshot, semaphore);
  const all = curator ? [curator, ...lines] : lines;
  const parts = semaphore ? ['locks', 'leases'] : [];
  // Every ISO 8601 time sorts before "9".
  const age = ({ queue }: Line): string => queue.reduce((oldest, { since }) => (since < oldest ? since : oldest), '9');
  return {
    lines: all.sort((a, b) => compare(age(a), age(b))),
    others: others.filter((name) => !parts.includes(name)),
  };
}

type Nodes = ReadonlyMap<string, ReadNode>;

const byName = (nodes: readonly ReadNode[]): Nodes => new Map(nodes.map((node) => [node.name, node]));

function simpleLine(
  family: Family,
  topic: Topic,
  contenders: readonly ContenderName[],
  { nodes, path, nowMs }: { readonly nodes: Nodes; readonly path: string; readonly nowMs: number },
): Line {
  const recipe = recipeOf(family, topic, contenders, { path, nodes });
  const isReadWrite = contenders.some(({ mode }) => mode === 'read' || mode === 'write');
  const isLeader = TOPICS[family] === 'election' || (topic === 'election' && TOPICS[family] === 'both');
  const modeOf = ({ mode }: ContenderName): QueuedNode['mode'] => {
    if (isLeader) return 'leader';
    return isReadWrite && mode === 'exclusive' ? 'write' : mode;
  };
  const queue = lineUpAll(contenders).map((entry) => toQueued(entry, nodes, { nowMs, mode: modeOf(entry.contender) }));
  return {
    family,
    recipe,
    kind: isReadWrite ? 'read-write' : 'mutex',
    topic: TOPICS[family],
    capacity: isReadWrite ? null : 1,
    queue,
    warnings: [...warningsOf(contenders, queue), ...ownReaders(queue)],
  };
}

/**
 * Returns a warning for each reader in the writer's session. A thread that has Curator's write lock may also take the
 * read lock, but the znodes do not distinguish threads.
 */
function ownReaders(queue: readonly QueuedNode[]): string[] {
  const [writer] = queue;
  if (writer?.mode !== 'write' || writer.session === null) return [];
  return queue
    .filter(
      ({ mode, session, waitsFor }) => mode === 'read' && session === writer.session && waitsFor[0] === writer.node,
    )
    .map(
      ({ node }) =>
        `"${nodeName(node)}" belongs to the session of the writer: it also holds the lock if it belongs to the same thread`,
    );
}

function curatorSemaphore(
  { nowMs }: Snapshot,
  { locks, leases }: NonNullable<Snapshot['semaphore']>,
): Line | undefined {
  const nodes = byName([...locks, ...leases]);
  const granted = groupNames(leases.map(({ name }) => name)).groups.get('curator-lease') ?? [];
  const line = groupNames(locks.map(({ name }) => name)).groups.get('curator-lock') ?? [];
  if (granted.length + line.length === 0) return undefined;
  const sessionOf = (name: string): string | null => nodes.get(name)?.stat.ephemeralOwner ?? null;
  // Curator does not store the capacity; zkd writes it to its leases.
  const permits = leases.flatMap(({ data }) => (data && readPermits(data)) ?? []);
  const capacity = permits.length === 0 ? null : Math.max(...permits);
  const entries = lineUpLeases({ leases: granted, line, capacity, sessionOf });
  const queue = entries.map((entry) => toQueued(entry, nodes, { nowMs, mode: 'lease' }));
  const warnings = warningsOf([...granted, ...line], queue);
  return {
    family: 'curator-lease',
    recipe: 'curator-semaphore',
    kind: 'semaphore',
    topic: 'lock',
    capacity,
    queue,
    warnings,
  };
}

/**
 * Returns the queue of a kazoo semaphore, which stores the number of leases in its node. Returns undefined without
 * that number, because names of 32 hex digits could belong to anything.
 */
function kazooSemaphore(
  { node, beside, nowMs }: Snapshot,
  leases: readonly ContenderName[],
  nodes: Nodes,
): Line | undefined {
  const text = textOf(node.data) ?? '';
  if (!/^\d{1,9}$/.test(text)) return undefined;
  const capacity = Number(text);
  const line = groupNames(beside.map(({ name }) => name)).groups.get('kazoo-lock') ?? [];
  const all = new Map([...nodes, ...byName(beside)]);
  const sessionOf = (name: string): string | null => all.get(name)?.stat.ephemeralOwner ?? null;
  const createdAt = ({ name }: ContenderName): bigint => BigInt(nodes.get(name)?.stat.czxid ?? 0);
  const byAge = [...leases].sort((a, b) => compare(createdAt(a), createdAt(b)));
  const queue = lineUpLeases({ leases: byAge, line, capacity, sessionOf }).map((entry) =>
    toQueued(entry, all, { nowMs, mode: 'lease' }),
  );
  return {
    family: 'kazoo-lease',
    recipe: 'kazoo-semaphore',
    kind: 'semaphore',
    topic: 'lock',
    capacity,
    queue,
    warnings: warningsOf([...leases, ...line], queue),
  };
}

function toQueued(
  { contender, position, waitsFor }: QueueEntry,
  nodes: Nodes,
  { nowMs, mode }: { readonly nowMs: number; readonly mode: QueuedNode['mode'] },
): QueuedNode {
  const node = nodes.get(contender.name);
  const since = node?.stat.ctime ?? new Date(nowMs).toISOString();
  return {
    node: node?.path ?? contender.name,
    sequence: contender.number === null ? null : Number(contender.number),
    mode,
    session: node?.stat.ephemeralOwner ?? null,
    data: contender.family === 'solr-election' ? solrCandidate(contender.name) : textOf(node?.data ?? null),
    since,
    ageMs: Math.max(0, nowMs - Date.parse(since)),
    position,
    waitsFor: waitsFor.map((name) => nodes.get(name)?.path ?? name),
  };
}

function warningsOf(names: readonly ContenderName[], queue: readonly QueuedNode[]): string[] {
  const stuck = queue
    .filter(({ session }) => session === null)
    .map(({ node }) => `"${nodeName(node)}" belongs to no session: it remains until it is removed manually`);
  return [...numberWarnings(names), ...stuck];
}

/** Chooses the family that matches the topic, or else the oldest one; undefined if there is none. */
export function chooseLine(lines: readonly Line[], topic: Topic): Line | undefined {
  return lines.find((line) => line.topic === topic) ?? lines.find((line) => line.topic === 'both') ?? lines[0];
}

/** Returns the warnings of the chosen family, and warnings about all other znodes in the path. */
export function pathWarnings(chosen: Line, lines: readonly Line[], others: readonly string[]): string[] {
  const blind = lines
    .filter((line) => line !== chosen)
    .map(
      ({ recipe, queue }) =>
        `The path also has contenders of another recipe (${queue.length} of ${recipe}): they and the contenders of ${chosen.recipe} ignore each other`,
    );
  const warnings = [...chosen.warnings, ...blind];
  if (others.length > 0) {
    const names = others.slice(0, 3).map((name) => `"${name}"`);
    if (others.length > 3) names.push('...');
    warnings.push(`The path also has znodes that are not contenders: ${names.join(', ')}`);
  }
  return warnings;
}

export interface Found<State> {
  readonly state: State;
  /** Other recipes in the same path. */
  readonly others: readonly State[];
}

/** Returns the state of the lock in a snapshot, or undefined if the path has no contenders. */
export function lockStateOf(snapshot: Snapshot): Found<LockState<QueuedNode>> | undefined {
  const { lines, others } = linesOf(snapshot, 'lock');
  const chosen = chooseLine(lines, 'lock');
  if (!chosen) return undefined;
  const toState = (line: Line, warnings: readonly string[]): LockState<QueuedNode> => {
    const holders = line.queue.filter(({ position }) => position === 0);
    const { recipe, kind, capacity, queue } = line;
    return {
      path: snapshot.path,
      recipe,
      kind,
      held: holders.length > 0,
      capacity,
      holders,
      waiters: queue.filter(({ position }) => position > 0),
      warnings,
    };
  };
  return {
    state: toState(chosen, pathWarnings(chosen, lines, others)),
    others: lines.filter((line) => line !== chosen).map((line) => toState(line, line.warnings)),
  };
}

/** Returns the state of the election in a snapshot, or undefined if the path has no candidates. */
export function electionStateOf(snapshot: Snapshot): Found<ElectionState<QueuedNode>> | undefined {
  const { lines, others } = linesOf(snapshot, 'election');
  const chosen = chooseLine(lines, 'election');
  if (!chosen) return undefined;
  const toState = ({ recipe, queue }: Line, warnings: readonly string[]): ElectionState<QueuedNode> => {
    const leader = queue.find(({ position }) => position === 0) ?? null;
    return { path: snapshot.path, recipe, leader, candidates: queue.filter((one) => one !== leader), warnings };
  };
  return {
    state: toState(chosen, pathWarnings(chosen, lines, others)),
    others: lines.filter((line) => line !== chosen).map((line) => toState(line, line.warnings)),
  };
}
