/** Determines the ZooKeeper version of an image, and whether an ensemble may change to another version. Pure. */
import type { ImageSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { IMAGE_VERSION_LABEL } from '../../images/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

const LEADING_NUMBERS = /(\d+)\.(\d+)(?:\.(\d+))?/;

/**
 * Reads the version from zkd's label, from the release folder in the official image's PATH
 * (`/apache-zookeeper-3.9.3-bin/bin`), or from the most specific tag, which may have no patch number. Returns null if
 * none of them contains a version.
 */
export function imageVersion(image: ImageSummary | undefined): string | null {
  if (!image) return null;
  const folder = /apache-zookeeper-(\d[\d.]*)/.exec(`${image.env?.['PATH']} ${image.env?.['DISTRO_NAME']}`)?.[1];
  const tags = image.references
    .map((reference) => /:(\d+\.\d+[^:@]*)$/.exec(reference)?.[1] ?? '')
    .sort((a, b) => partsOf(b).length - partsOf(a).length);
  const version = [image.labels[IMAGE_VERSION_LABEL], folder, ...tags].find((text) => LEADING_NUMBERS.test(text ?? ''));
  return LEADING_NUMBERS.exec(version ?? '')?.[0] ?? null;
}

const partsOf = (version: string): number[] =>
  (LEADING_NUMBERS.exec(version) ?? [])
    .slice(1)
    .filter((part: string | undefined) => part !== undefined)
    .map(Number);

/** Compares the leading numbers of two versions. Negative if `a` is older; a missing patch release counts as 0. */
export function compareVersions(a: string, b: string): number {
  const left = partsOf(a);
  const right = partsOf(b);
  return [0, 1, 2].map((index) => (left[index] ?? 0) - (right[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

const minorOf = (version: string): string => version.split('.').slice(0, 2).join('.');

/**
 * Returns what the user has to confirm before the image changes. Throws `refused` for an older ZooKeeper, which may not
 * be able to read data written by the newer one.
 */
export function upgradeQuestions(name: string, from: string | null, to: string | null): string[] {
  if (from === null || to === null)
    return [`a change from ZooKeeper ${from ?? 'of unknown version'} to ${to ?? 'one of unknown version'}`];
  if (minorOf(from) === minorOf(to)) {
    const isExact = partsOf(from).length === partsOf(to).length;
    if (!isExact) return [`a change from ZooKeeper ${from} to an image of ${to} that may be older`];
  }
  if (compareVersions(to, from) < 0) {
    throw new ZkdError(
      'refused',
      `Ensemble "${name}" runs ZooKeeper ${from}, and ${to} is older: it may not be able to read the existing data`,
      {
        suggestions: [cmd`zkd cluster up ${name}`],
        details: { cluster: name, from, to },
      },
    );
  }
  return minorOf(from) === minorOf(to) ? [] : [`an upgrade from ZooKeeper ${from} to ${to}, which cannot be undone`];
}
