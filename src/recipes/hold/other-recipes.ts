/** Detects contenders of other recipes. Recipes ignore each other's contenders, so zkd does not join such a path. */
import { hasReason, ZkdError } from '../../errors.js';
import { joinPath, SEQUENCE_NUMBER } from '../../zookeeper/index.js';
import type { ContenderKind } from './contender-kind.js';
import { foreignContenders, type OwnRecipe } from './foreign.js';
import type { Queueing } from './queueing.js';
import type { Recipe } from '../inspect/contender.js';
import { cmd } from '../../runtime/text/suggestion.js';

const RECIPE_OF: Readonly<Record<ContenderKind['kind'], OwnRecipe>> = {
  mutex: 'curator-mutex',
  read: 'curator-read-write',
  write: 'curator-read-write',
  semaphore: 'curator-semaphore',
  latch: 'curator-latch',
};

const LEASE = new RegExp(`-lease-${SEQUENCE_NUMBER}$`);

/** Maps a lock recipe to the election recipe that uses the same node names. */
const ELECTION_OF: Partial<Readonly<Record<Recipe, Recipe>>> = {
  'kazoo-lock': 'kazoo-election',
  'curator-mutex': 'curator-selector',
};

/**
 * Returns the names of the children. Rejects with `conflict`, naming the recipe and the holder, if contenders of
 * another recipe queue in the path.
 */
export async function refuseOthers(
  queueing: Queueing,
  path: string,
  { kind }: ContenderKind,
): Promise<readonly string[]> {
  const names = await queueing.insist(() => namesIn(queueing, path));
  const wanted = RECIPE_OF[kind];
  const below = kind === 'semaphore' ? [] : await leasesBelow(queueing, path, names);
  const [other] = [...below, ...foreignContenders(wanted, names)];
  if (!other) return names;
  const [first = ''] = other.names;
  const isElection = kind === 'latch';
  const recipe = isElection ? (ELECTION_OF[other.recipe] ?? other.recipe) : other.recipe;
  throw new ZkdError(
    'conflict',
    `"${path}" is already used by the recipe ${recipe}: it contains "${first}", and ${wanted} ignores such contenders`,
    {
      suggestions: [cmd`zkd ${isElection ? 'leader' : 'lock'} inspect ${path}`],
      details: {
        reason: 'other-recipe',
        path,
        recipe,
        wanted,
        holder: joinPath(path, first),
        contenders: other.names.length,
      },
    },
  );
}

async function namesIn({ session }: Queueing, path: string): Promise<readonly string[]> {
  try {
    return (await session.children(path)).children;
  } catch (error) {
    if (hasReason(error, 'no-node')) return [];
    throw error;
  }
}

/** Returns the leases of a Curator semaphore in the path. They are one level deeper than other contenders. */
async function leasesBelow(
  queueing: Queueing,
  path: string,
  names: readonly string[],
): Promise<{ readonly recipe: Recipe; readonly names: readonly string[] }[]> {
  if (!names.includes('leases')) return [];
  const found = await queueing.insist(() => namesIn(queueing, joinPath(path, 'leases')));
  const leases = found.filter((name) => LEASE.test(name));
  return leases.length === 0 ? [] : [{ recipe: 'curator-semaphore', names: leases.map((name) => `leases/${name}`) }];
}
