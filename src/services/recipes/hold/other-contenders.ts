/** Finds the contenders in a path that a given recipe would ignore, because they use another recipe. Pure. */
import type { Recipe } from '../inspect/contender.js';
import { groupByFamily, type ContenderName, type RecipeFamily } from '../inspect/layouts.js';

/** The recipes that zkd itself uses to take locks. */
export type OwnRecipe = 'curator-mutex' | 'curator-read-write' | 'curator-semaphore' | 'curator-latch';

const FAMILY_BY_RECIPE: Readonly<Record<OwnRecipe, RecipeFamily>> = {
  'curator-mutex': 'curator-lock',
  'curator-read-write': 'curator-read-write',
  'curator-semaphore': 'curator-lease',
  'curator-latch': 'curator-latch',
};

/** The recipe to report for each family (a group of recipes with the same znode names), if only names are known. */
const RECIPE_BY_FAMILY: Readonly<Record<RecipeFamily, Recipe>> = {
  'curator-lock': 'curator-mutex',
  'curator-read-write': 'curator-read-write',
  'curator-latch': 'curator-latch',
  'curator-lease': 'curator-semaphore',
  'kazoo-lock': 'kazoo-lock',
  'kazoo-lease': 'kazoo-semaphore',
  'zookeeper-lock': 'zookeeper-lock',
  'zookeeper-election': 'zookeeper-election',
  'solr-election': 'solr-shard',
  'mesos-election': 'mesos-master',
  'clickhouse-election': 'clickhouse-replica',
  'bookkeeper-election': 'bookkeeper-auditor',
  'hive-lock': 'hive-lock',
  'ruby-lock': 'ruby-zk-lock',
};

/** Returns the contenders among `names` that `ownRecipe` would ignore, grouped by their recipe. */
export function findOtherContenders(
  ownRecipe: OwnRecipe,
  names: readonly string[],
): { readonly recipe: Recipe; readonly names: readonly string[] }[] {
  const { groups } = groupByFamily(names);
  return [...groups]
    .filter(([family]) => family !== FAMILY_BY_RECIPE[ownRecipe])
    .map(([family, group]) => ({ recipe: recipeOf(family, group), names: group.map(({ name }) => name) }));
}

function recipeOf(family: RecipeFamily, contenders: readonly ContenderName[]): Recipe {
  const isKazooReadWrite = family === 'kazoo-lock' && contenders.some(({ mode }) => mode === 'read');
  return isKazooReadWrite ? 'kazoo-read-write' : RECIPE_BY_FAMILY[family];
}
