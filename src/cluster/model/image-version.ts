/** Determines the ZooKeeper version of an image, and whether an ensemble may change to another version. Pure. */
import type { ImageSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { IMAGE_VERSION_LABEL } from '../../engine/images/index.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { compareVersions, LEADING_NUMBERS, partsOf } from '../../runtime/text/versions.js';
import type { Consequence } from './consequence.js';

/**
 * Reads the version from zkd's label, from the release folder in the official image's PATH
 * (`/apache-zookeeper-3.9.3-bin/bin`), or from the most specific tag, which may have no patch number. Returns null if
 * none of them contains a version.
 */
export function imageVersion(image: ImageSummary | undefined): string | null {
  if (!image) return null;
  const folder = /apache-zookeeper-(\d[\d.]*)/.exec(`${image.env?.['PATH']} ${image.env?.['DISTRO_NAME']}`)?.[1];
  const tags = image.references
    .map((reference) => versionOfTag(reference) ?? '')
    .sort((a, b) => partsOf(b).length - partsOf(a).length);
  const version = [image.labels[IMAGE_VERSION_LABEL], folder, ...tags].find((text) => LEADING_NUMBERS.test(text ?? ''));
  return LEADING_NUMBERS.exec(version ?? '')?.[0] ?? null;
}

/** Reads the version from the tag of an image's name. */
export const versionOfTag = (reference: string): string | null =>
  /:(\d+\.\d+(?:\.\d+)?)(?!\d)[^:@]*$/.exec(reference)?.[1] ?? null;

const minorOf = (version: string): string => version.split('.').slice(0, 2).join('.');

/** Returns what the user has to confirm before the image changes. */
export function upgradeQuestions(from: string | null, to: string | null): Consequence[] {
  const upgrade = (text: string): Consequence[] => [{ kind: 'upgrade', subjects: [`${from}>${to}`], text }];
  if (from === null || to === null)
    return upgrade(`a change from ZooKeeper ${from ?? 'of unknown version'} to ${to ?? 'one of unknown version'}`);
  const isMinorUpgrade = compareVersions(minorOf(to), minorOf(from)) > 0;
  return isMinorUpgrade ? upgrade(`an upgrade from ZooKeeper ${from} to ${to}`) : [];
}

/** The release that wrote some data, and the release that is going to read it. */
export interface VersionChange {
  readonly from: string;
  readonly to: string;
}

/** A change of an ensemble to an older release. */
export interface Downgrade extends VersionChange {
  /** The command that runs the ensemble with the newer release, and so cancels the downgrade. */
  readonly wayBack: ReturnType<typeof cmd>;
}

export const suggestStartBeforeDowngrade = (start: Downgrade['wayBack']): Suggestion =>
  advice`A downgrade requires a running ensemble, so first start it with the newer release: ${start}`;

/**
 * Returns whether a release silently skips the rest of a logged multi once it meets a `create2` operation. Servers log
 * that operation since 3.7.2, 3.8.2 and 3.9.0 (ZOOKEEPER-4026).
 */
export function skipsCreate2(version: string): boolean {
  const fixedIn = compareVersions(version, '3.8') < 0 ? '3.7.2' : '3.8.2';
  return compareVersions(version, fixedIn) < 0;
}

export const isMinorDowngrade = ({ from, to }: VersionChange): boolean =>
  compareVersions(minorOf(to), minorOf(from)) < 0;

/**
 * The minor releases that share their log records, their digest and their quorum protocol. Their snapshots differ only
 * in a trailer that 3.9 appends, and that the others do not read.
 */
const COMPATIBLE_RELEASES = { oldest: '3.6', newest: '3.9' };

/**
 * Throws `refused` if data must not go to an older release. An older patch release is accepted. An older minor release
 * requires `--allow-downgrade`, and formats that are known to be the same. `subject` names the data. `start` is
 * the command that has to run first if the ensemble is stopped.
 */
export function checkDowngrade(
  subject: string,
  change: VersionChange,
  isAllowed: boolean,
  start?: Downgrade['wayBack'],
): void {
  if (!isMinorDowngrade(change)) return;
  const { from, to } = change;
  const finding = `${subject} is from ZooKeeper ${from}, and ${to} is older`;
  const obstacle = findObstacle(change);
  if (obstacle !== undefined)
    throw new ZkdError('refused', `${finding}: ${obstacle}`, {
      suggestions: [
        `Use an image of ZooKeeper ${minorOf(from)}`,
        advice`To copy the znodes to an ensemble of ${minorOf(to)} instead, see: ${cmd`zkd znode export --help`}`,
      ],
      details: { from, to, override: '--image' },
    });
  if (isAllowed) return;
  throw new ZkdError('refused', `${finding}. A downgrade to another minor release requires --allow-downgrade`, {
    suggestions: start
      ? [suggestStartBeforeDowngrade(start), 'Then run the same command with --allow-downgrade']
      : ['Run the same command with --allow-downgrade'],
    details: { from, to, override: '--allow-downgrade' },
  });
}

function findObstacle({ from, to }: VersionChange): string | undefined {
  const { oldest, newest } = COMPATIBLE_RELEASES;
  if (compareVersions(minorOf(from), newest) > 0) return `zkd does not know the file formats of ${minorOf(from)}`;
  if (compareVersions(to, oldest) < 0) return `${oldest} changed the transaction records that servers log and exchange`;
  return undefined;
}
