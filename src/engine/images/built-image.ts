/** Finds the images that `bin/setup` has built, which can replace a default image that cannot be pulled. */
import type { Engine } from '../index.js';
import { compare } from '../../runtime/compare.js';

/** The repositories and the label that identify the images that `bin/setup` builds for one program. */
export interface BuiltImages {
  readonly repositories: readonly string[];
  readonly versionLabel: string;
}

export interface BuiltImage {
  readonly id: string;
  readonly reference: string;
}

/**
 * Returns the built image with the highest version. In a tie, it prefers the shorter tag (`3.9` over `3.9.3`), and then
 * the newer image. Derived images inherit the label, so an image counts only if it also has a name that `bin/setup`
 * assigns.
 */
export async function findBuiltImage(engine: Engine, built: BuiltImages): Promise<BuiltImage | undefined> {
  const images = await engine.listImages({ [built.versionLabel]: true });
  const candidates = images.flatMap(({ id, references, labels, createdAt }) => {
    const version = labels[built.versionLabel] ?? '';
    return references
      .filter((reference) => isBuiltName(reference, version, built))
      .map((reference) => ({ id, reference, version, createdAt }));
  });
  candidates.sort(
    (a, b) =>
      b.version.localeCompare(a.version, 'en', { numeric: true }) ||
      tagOf(a.reference).length - tagOf(b.reference).length ||
      compare(b.createdAt, a.createdAt),
  );
  return candidates[0];
}

/** Returns whether `bin/setup` uses the repository, and the tag is the version or a prefix of it. */
function isBuiltName(reference: string, version: string, { repositories }: BuiltImages): boolean {
  const tag = tagOf(reference);
  if (version !== tag && !version.startsWith(`${tag}.`)) return false;
  return repositories.some((repository) => shortName(reference) === `${shortName(repository)}:${tag}`);
}

const tagOf = (reference: string): string => reference.slice(reference.lastIndexOf(':') + 1);

/** Removes the registry that podman puts in front of a local name. */
const shortName = (name: string): string => name.replace(/^(?:localhost\/|docker\.io\/(?:library\/)?)/, '');
