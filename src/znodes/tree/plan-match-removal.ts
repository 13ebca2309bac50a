/** Plans the removal of the znodes that a search finds. A match is removed with everything below it, or not at all. */
import { hasReason, ZkdError } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { parentPath, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { findRemovalDangers } from './application-check.js';
import type { NodeFailure } from './failures.js';
import { findNodes, matchesAge, type FindOptions, type FindQuery } from './find.js';
import type { RemovalPlan } from './plan-removal.js';
import { revisionOf, type Revision } from './revision.js';
import type { CheckedPlan } from './risk.js';
import { comparePaths, isReserved } from './tree-path.js';
import { walk } from './walk.js';

/**
 * Why a match stays: it is or contains an `ephemeral` znode, or one that is `denied`, or it contains a znode of another
 * `age`, or one that is `unmatched`. Only the last reason disappears in a recursive removal.
 */
export type KeepReason = 'ephemeral' | 'denied' | 'age' | 'unmatched';

export interface KeptMatch {
  readonly path: string;
  readonly reason: KeepReason;
  /** The znode to which the reason applies: the match itself, or one below it. */
  readonly cause: string;
}

export interface PlannedTree {
  readonly path: string;
  /** The number of znodes, including the root. */
  readonly nodes: number;
}

export interface MatchRemovalPlan extends RemovalPlan, CheckedPlan {
  /** The trees to remove, in tree order. They do not overlap. */
  readonly trees: readonly PlannedTree[];
  readonly revisions: ReadonlyMap<string, Revision | null>;
  readonly kept: readonly KeptMatch[];
  /** The znodes that could not be searched completely. */
  readonly unreadable: readonly NodeFailure[];
}

export interface MatchRemovalOptions extends Pick<FindOptions, 'onVisit'> {
  readonly signal: AbortSignal;
  /** Whether the znodes below a match are removed even if they do not match. Conditions on the age still apply. */
  readonly isRecursive: boolean;
}

/** A match, or a znode below one. */
interface Candidate {
  readonly path: string;
  readonly isMatch: boolean;
  readonly isEphemeral: boolean;
  readonly revision: Revision | null;
  /** What prevents its removal. */
  obstacle?: Omit<KeptMatch, 'path'>;
}

type Candidates = Map<string, Candidate>;

/** How many matches are searched for descendants at the same time. Each search has concurrent requests of its own. */
const CONCURRENT_TREES = 8;

/**
 * Finds the matches below `root`, and decides which of them to remove. The root itself and ZooKeeper's own znodes are
 * never removed, and ephemeral znodes only if the query selects them by kind or owner.
 */
export async function planMatchRemoval(
  session: ZooKeeperSession,
  root: string,
  query: FindQuery,
  options: MatchRemovalOptions,
): Promise<MatchRemovalPlan> {
  const { signal, onVisit } = options;
  const skip = (path: string): boolean => isReserved(path, session);
  if (skip(root)) {
    throw new ZkdError('refused', `Znodes below "${root}" cannot be removed: ZooKeeper keeps its own data there`, {
      details: { path: root, override: null },
    });
  }
  const unreadable = new Map<string, NodeFailure>();
  const onUnreadable = (path: string, { message }: ZkdError): void => void unreadable.set(path, { path, message });
  const selectsEphemerals = query.kind === 'ephemeral' || query.owner !== undefined;
  const candidates: Candidates = new Map();
  const parents: string[] = [];
  const search = findNodes(session, root, query, { signal, skip, onUnreadable, onVisit });
  for await (const { path, stat } of search) {
    if (path === root) continue;
    const match = candidateOf(path, stat, true);
    if (match.isEphemeral && !selectsEphemerals) match.obstacle = { reason: 'ephemeral', cause: path };
    if (stat.numChildren > 0 && !hasAncestorIn(candidates, path)) parents.push(path);
    candidates.set(path, match);
  }
  await forEachConcurrently(parents, CONCURRENT_TREES, (path) =>
    addDescendants(session, path, candidates, query, options),
  );
  const plan = decide(candidates);
  const findRisks: CheckedPlan['findRisks'] = () => findRemovalDangers(session, plan.revisions.keys());
  return { ...plan, unreadable: [...unreadable.values()], findRisks };
}

function candidateOf(path: string, stat: Stat | null, isMatch: boolean): Candidate {
  return { path, isMatch, isEphemeral: stat?.kind === 'ephemeral', revision: stat && revisionOf(stat) };
}

function hasAncestorIn(candidates: Candidates, path: string): boolean {
  for (let parent = parentPath(path); parent !== null; parent = parentPath(parent))
    if (candidates.has(parent)) return true;
  return false;
}

/** Adds the znodes below a match. Those that have matched keep the revision with which they did so. */
async function addDescendants(
  session: ZooKeeperSession,
  match: string,
  candidates: Candidates,
  query: FindQuery,
  { signal, isRecursive }: MatchRemovalOptions,
): Promise<void> {
  const findReason = (stat: Stat | null): KeepReason | undefined => {
    if (!stat) return 'denied';
    if (stat.kind === 'ephemeral') return 'ephemeral';
    if (!matchesAge(stat, query)) return 'age';
    return isRecursive ? undefined : 'unmatched';
  };
  const keep = (path: string, reason: KeepReason | undefined): void => {
    const candidate = candidates.get(path);
    if (candidate && reason) candidate.obstacle = { reason, cause: path };
  };
  try {
    for await (const { path, stat, isDenied } of walk(session, match, { signal })) {
      if (!candidates.has(path)) {
        candidates.set(path, candidateOf(path, stat, false));
        keep(path, findReason(stat));
      }
      if (isDenied) keep(path, 'denied');
    }
  } catch (error) {
    // If the match no longer exists, the removal skips it.
    if (hasReason(error, 'no-node')) return;
    if (!hasReason(error, 'no-auth')) throw error;
    keep(match, 'denied');
  }
}

/** Splits the candidates into trees to remove and matches to keep. */
function decide(candidates: Candidates): Omit<MatchRemovalPlan, 'unreadable' | 'findRisks'> {
  const inTreeOrder = [...candidates.values()].sort((a, b) => comparePaths(a.path, b.path));
  for (const { path, obstacle } of inTreeOrder.toReversed()) {
    const parent = candidates.get(parentPath(path) ?? '');
    if (!parent || !obstacle) continue;
    // Prefer the reasons that remain in a recursive removal, so that one is suggested only if it would work.
    if (!parent.obstacle || parent.obstacle.reason === 'unmatched') parent.obstacle = obstacle;
  }
  const trees: { readonly path: string; nodes: number }[] = [];
  const revisions = new Map<string, Revision | null>();
  const kept: KeptMatch[] = [];
  let ephemerals = 0;
  for (const { path, isMatch, isEphemeral, revision, obstacle } of inTreeOrder) {
    if (obstacle && isMatch) kept.push({ path, ...obstacle });
    if (obstacle) continue;
    const enclosingTree = revisions.has(parentPath(path) ?? '') ? trees.at(-1) : undefined;
    if (!enclosingTree && !isMatch) continue;
    if (enclosingTree) enclosingTree.nodes += 1;
    else trees.push({ path, nodes: 1 });
    revisions.set(path, revision);
    if (isEphemeral) ephemerals += 1;
  }
  return { trees, revisions, kept, nodes: revisions.size, ephemerals };
}
