/**
 * Detects contenders of other recipes in a lock's path. Recipes ignore each other's contenders, so zkd does not queue
 * in a path that another recipe uses.
 */
import { ZkdError } from '../../../errors.js';
import { joinPath, listChildNames, SEQUENCE_NUMBER, unlessMissing } from '../../../zookeeper/index.js';
import type { ContenderKind } from './contender-kind.js';
import { findOtherContenders, type OwnRecipe } from './other-contenders.js';
import type { QueueClient } from './queue-client.js';
import type { Recipe } from '../inspect/contender.js';
import { kazooQueuePath, parseContenderName, parseEphemeralName } from '../inspect/layouts.js';
import { cmd } from '../../../runtime/text/suggestion.js';

interface Rivals {
  readonly recipe: Recipe;
  /** The paths of the contenders, relative to `parent`. */
  readonly names: readonly string[];
  /** Set if the contenders are not below the lock's path. */
  readonly parent?: string;
}

const RECIPE_BY_KIND: Readonly<Record<ContenderKind['kind'], OwnRecipe>> = {
  mutex: 'curator-mutex',
  read: 'curator-read-write',
  write: 'curator-read-write',
  semaphore: 'curator-semaphore',
  latch: 'curator-latch',
};

const USE_MODES = 'If the lock has readers, every command must pass --mode read or --mode write';

const LEASE_PATTERN = new RegExp(`-lease-${SEQUENCE_NUMBER}$`);

/** Maps a lock recipe to the election recipe that uses the same node names. */
const ELECTION_BY_LOCK_RECIPE: Partial<Readonly<Record<Recipe, Recipe>>> = {
  'kazoo-lock': 'kazoo-election',
  'curator-mutex': 'curator-selector',
};

/**
 * Returns the names of the path's children. Rejects with `conflict` if contenders of another recipe queue in the path.
 * The error names that recipe and its lock holder.
 */
export async function rejectOtherRecipes(
  queue: QueueClient,
  path: string,
  { kind }: ContenderKind,
): Promise<readonly string[]> {
  // The waiters are listed first, so that a client that moves from there to a lease is in at least one of the lists.
  const [kazooWaiters, names] = await queue.retry(() =>
    Promise.all([findKazooWaiters(queue, path), listChildNames(queue.session, path)]),
  );
  const ownRecipe = RECIPE_BY_KIND[kind];
  const semaphoreLeases = kind === 'semaphore' ? [] : await findSemaphoreLeases(queue, path, names);
  const guidContenders = new Set(kind === 'mutex' ? [] : await findGuidContenders(queue, path, names));
  const otherContenders = findOtherContenders(ownRecipe, names, (name) => guidContenders.has(name));
  const [conflicting]: readonly Rivals[] = [...semaphoreLeases, ...otherContenders, ...kazooWaiters];
  if (!conflicting) return names;
  const [first = ''] = conflicting.names;
  const holder = joinPath(conflicting.parent ?? path, first);
  const evidence = conflicting.parent ? `"${holder}" waits for it` : `it contains "${first}"`;
  const isElection = kind === 'latch';
  const recipe = isElection ? (ELECTION_BY_LOCK_RECIPE[conflicting.recipe] ?? conflicting.recipe) : conflicting.recipe;
  const recipes = [recipe, ownRecipe];
  const mixesModes = recipes.includes('curator-mutex') && recipes.includes('curator-read-write');
  throw new ZkdError(
    'conflict',
    `"${path}" is already used by the recipe ${recipe}: ${evidence}, and ${ownRecipe} ignores such contenders`,
    {
      suggestions: [...(mixesModes ? [USE_MODES] : []), cmd`zkd ${isElection ? 'leader' : 'lock'} inspect ${path}`],
      details: {
        reason: 'other-recipe',
        path,
        recipe,
        wanted: ownRecipe,
        holder,
        contenders: conflicting.names.length,
      },
    },
  );
}

/** Returns the clients that wait for a kazoo semaphore. Between two holders, its own path has no children. */
async function findKazooWaiters({ session }: QueueClient, path: string): Promise<Rivals[]> {
  const parent = kazooQueuePath(path);
  const listing = await unlessMissing(session.children(parent), 'no-auth');
  const names = listing?.children.filter((name) => parseContenderName(name)?.family === 'kazoo-lock') ?? [];
  return names.length === 0 ? [] : [{ recipe: 'kazoo-semaphore', names, parent }];
}

/** Returns the children named `GUID-lock-N` that are ephemeral, and therefore contenders of a mutex. */
async function findGuidContenders(queue: QueueClient, path: string, names: readonly string[]): Promise<string[]> {
  const candidates = names.filter((name) => !parseContenderName(name) && parseEphemeralName(name));
  if (candidates.length === 0) return [];
  const readStat = (name: string) => unlessMissing(queue.session.exists(joinPath(path, name)), 'no-auth');
  const stats = await queue.retry(() => Promise.all(candidates.map(readStat)));
  return candidates.filter((_, index) => stats[index]?.ephemeralOwner != null);
}

/** Returns the leases of a Curator semaphore in the path. They are one level deeper than other contenders. */
async function findSemaphoreLeases(queue: QueueClient, path: string, names: readonly string[]): Promise<Rivals[]> {
  if (!names.includes('leases')) return [];
  const found = await queue.retry(() => listChildNames(queue.session, joinPath(path, 'leases')));
  const leases = found.filter((name) => LEASE_PATTERN.test(name));
  return leases.length === 0 ? [] : [{ recipe: 'curator-semaphore', names: leases.map((name) => `leases/${name}`) }];
}
