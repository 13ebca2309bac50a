/** Finds the samples of the releases. README.md names the version and the commit of each folder. */
import { existsSync, readdirSync } from 'node:fs';

/** The folder of a release. */
export type Release = `v${number}`;

const numberOf = (release: Release): number => Number(release.slice(1));

const RELEASES = readdirSync(new URL('.', import.meta.url))
  .filter((name): name is Release => /^v\d+$/.test(name))
  .sort((a, b) => numberOf(a) - numberOf(b));

export const isSince = (release: Release, first: Release): boolean => numberOf(release) >= numberOf(first);

/**
 * Returns the folders that have a sample, oldest first. `first` leaves out those from before a feature. Fails if there
 * is none, because a test for each of them would then vanish unnoticed.
 */
export function releasesWith(sample: string, first: Release = 'v1'): readonly Release[] {
  const hasSample = (release: Release): boolean => existsSync(new URL(`${release}/${sample}`, import.meta.url));
  const releases = RELEASES.filter((release) => isSince(release, first) && hasSample(release));
  if (releases.length === 0) throw new Error(`No release since ${first} has the sample ${sample}`);
  return releases;
}
