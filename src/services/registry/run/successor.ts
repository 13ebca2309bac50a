/** Describes the container that `containers run` would have made with the same flags and another image. */
import {
  explicitAliases,
  type ContainerSpec,
  type ContainerSummary,
  type Engine,
  type Labels,
} from '../../../engine/index.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { SERVICE_LABEL } from '../records/labels.js';
import { CONNECT_VARIABLE, RUN_LABEL } from '../records/ownership.js';
import { readExplicitNames } from './explicit-names.js';
import { digest, sortedPairs } from './run-plan.js';

/** The maximum number of subsets that {@link findSubset} tries. */
const MAX_GUESSES = 20_000;

/**
 * Returns the specification of a container like `old` with `image`. Rejects with `refused` if a newer zkd created
 * `old`.
 */
export async function describeSuccessor(engine: Engine, old: ContainerSummary, image: string): Promise<ContainerSpec> {
  const digests = parseStoredObject(old.labels[RUN_LABEL] ?? '') ?? {};
  const newer = newerFormatError(
    `Label ${RUN_LABEL} of container "${old.name}"`,
    { version: digests['version'], known: 1 },
    { container: old.name },
  );
  if (newer) throw newer;
  const [spec, oldImage, details] = await Promise.all([
    engine.readSpec(old.id),
    engine.findImage(old.imageId),
    engine.findContainer(old.id),
  ]);
  const { command, user, healthCheck, mounts, env = {}, labels = {}, ...rest } = spec;
  const network = labels[SERVICE_LABEL.network] ?? old.networkMode;
  const networkAliases = details ? explicitAliases(details, network) : [];
  const successorEnv = withoutInherited(env, oldImage?.env ?? {}, {
    names: readExplicitNames(old.labels, '--env'),
    digest: digests['--env'],
    isAddedByZkd: (name) => env[name] === env[CONNECT_VARIABLE],
  });
  const successorLabels = withoutInherited(labels, oldImage?.labels ?? {}, {
    names: readExplicitNames(old.labels, '--label'),
    digest: digests['--label'],
    isAddedByZkd: (name) => name.startsWith('zkd.'),
  });
  return {
    ...rest,
    image,
    network,
    ...(networkAliases.length > 0 && { networkAliases }),
    ...('COMMAND' in digests && command && { command }),
    ...('--user' in digests && user && { user }),
    ...('--health-cmd' in digests && healthCheck && { healthCheck }),
    ...('--volume' in digests && mounts && { mounts }),
    env: successorEnv,
    labels: { ...successorLabels, [RUN_LABEL]: JSON.stringify({ ...digests, IMAGE: digest(image) }) },
  };
}

type Pairs = readonly (readonly [string, string])[];

/** What a container has stored about `--env` or `--label`. */
interface StoredFlag {
  /** The names that were passed with the flag; undefined for a container of a release before 0.3.0. */
  readonly names: readonly string[] | undefined;
  /** The digest of the flag's values; undefined if the flag was not used. */
  readonly digest: unknown;
  readonly isAddedByZkd: (name: string) => boolean;
}

/** Removes the variables or labels that come from the image, unless the user has set them to the same value. */
function withoutInherited(merged: Labels, fromImage: Labels, flag: StoredFlag): Labels {
  const { names } = flag;
  const pairs = Object.entries(merged);
  const differing = pairs.filter(([name, value]) => fromImage[name] !== value);
  const matching = pairs.filter(([name, value]) => fromImage[name] === value);
  const knownPairs = differing.filter(([name]) => !flag.isAddedByZkd(name));
  const matchesDigest = (subset: Pairs): boolean => {
    const explicitPairs = sortedPairs(Object.fromEntries([...knownPairs, ...subset]));
    return digest(explicitPairs ?? null) === flag.digest;
  };
  // Without a digest, the flag is not in use, whatever names are stored.
  const named = matching.filter(([name]) => flag.digest !== undefined && names?.includes(name));
  // A release before 0.3.0 stores no names. Its rollouts update the digest, but copy the names of a newer release.
  const needsGuess = flag.digest !== undefined && !matchesDigest(named);
  const guessed = needsGuess ? findSubset(matching, matchesDigest) : undefined;
  return Object.fromEntries([...differing, ...(guessed ?? named)]);
}

/** Returns the smallest subset of `candidates` that matches, or undefined if none is found within the limit. */
function findSubset(candidates: Pairs, matches: (subset: Pairs) => boolean): Pairs | undefined {
  // The queue grows during the loop, so that smaller subsets are tried first.
  const queue: { readonly subset: Pairs; readonly nextIndex: number }[] = [{ subset: [], nextIndex: 0 }];
  for (const { subset, nextIndex } of queue) {
    if (matches(subset)) return subset;
    if (queue.length >= MAX_GUESSES) continue;
    for (const [offset, pair] of candidates.slice(nextIndex).entries())
      queue.push({ subset: [...subset, pair], nextIndex: nextIndex + offset + 1 });
  }
  return undefined;
}
