/** Finds the applications whose znodes are in the files of servers. Pure. */
import { applicationsNamed, type Application } from '../../applications/index.js';
import { allRangesOf, type Source } from './inventory.js';

export const listApplications = (sources: readonly Source[]): Application[] =>
  applicationsNamed(
    sources
      .flatMap(({ inventory }) => [...inventory.snapshots, ...inventory.logs])
      .flatMap((file) => file.applications ?? []),
  );

/** The first transaction of a standalone server, and that of an ensemble. */
const FIRST_ZXIDS = [1n, 0x1_0000_0001n];

/** Returns whether zkd has read the paths of all znodes that a server had at some time after its first write. */
function showsTree({ inventory }: Source): boolean {
  const snapshots = inventory.snapshots.filter(({ isIntact, applications }) => isIntact && applications !== undefined);
  const ranges = allRangesOf(inventory);
  const hasStart = snapshots.length > 0 || ranges.some(({ first, index }) => index && FIRST_ZXIDS.includes(first));
  return hasStart && [...snapshots, ...ranges].some(({ lastChange }) => lastChange > 0n);
}

/** Like {@link listApplications}, but returns undefined if the files are too incomplete to rule out any. */
export function findApplications(sources: readonly Source[]): Application[] | undefined {
  const applications = listApplications(sources);
  return applications.length > 0 || sources.some(showsTree) ? applications : undefined;
}
