/** Selects the samples for which a test on real servers runs. */
import { isSoak } from '../support/run/long-forms.js';
import { releasesWith, type Release } from './releases.js';

/** Returns the oldest folder with a sample, or the oldest from `first` on. The soak run takes all later ones too. */
export function testedWith(sample: string, first?: Release): readonly Release[] {
  const releases = releasesWith(sample, first);
  return isSoak ? releases : releases.slice(0, 1);
}

/** Returns the folders for a variant of another test, which only the soak run executes. */
export const inSoakWith = (sample: string): readonly Release[] => (isSoak ? releasesWith(sample) : []);
