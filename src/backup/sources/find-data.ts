/** Finds the snapshots and logs of an external server in the locations that the user names. */
import { join, posix } from 'node:path';
import { ZkdError } from '../../errors.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import {
  FOLDERS,
  isDataFile,
  logsSince,
  snapshotsIn,
  VERSION_FOLDER,
  type Folder,
} from '../../zookeeper/files/index.js';
import { sourceOf, type DataLocation, type DataSource, type LocatedFolder } from './data-source.js';
import { openContainer, readerPrefix, VOLUME_ROOT, openVolume, type SourceContext } from './engine-locations.js';
import { openFolder } from './local-files.js';
import { removeAbandonedContainers } from './temporary-containers.js';

export interface NamedLocation {
  readonly kind: 'dir' | 'volume' | 'container';
  /** A path, or the name of a volume or container, optionally followed by a colon and a path inside it. */
  readonly name: string;
}

interface OpenLocation extends NamedLocation {
  readonly location: DataLocation;
  readonly root: string;
  /** Returns the flag value that selects a folder of this location. */
  readonly nameOf: (path: string) => string;
}

const formatFlag = ({ kind, name }: NamedLocation): string => `--from-${kind} ${asShellWord(name)}`;
const describeLocation = ({ kind, name }: NamedLocation): string => `${kind === 'dir' ? 'folder' : kind} "${name}"`;
const FILE_KINDS = { data: 'snapshot', datalog: 'transaction log' } as const;

/**
 * Finds the data in one location, or in two: one with the snapshots and one with the logs. Rejects with `usage` if
 * required files are missing or ambiguous, because ZooKeeper would then start with old data.
 */
export async function findData(
  namedLocations: readonly NamedLocation[],
  requiredFolders: readonly Folder[],
  context: SourceContext,
): Promise<DataSource> {
  const distinct = [...new Map(namedLocations.map((location) => [formatFlag(location), location])).values()];
  // A leftover container that was reading a volume would block the removal of that volume. No other restore of this
  // ensemble can be using such a container.
  if (namedLocations.some(({ kind }) => kind === 'volume'))
    await removeAbandonedContainers(await context.openEngine(), context.reader && readerPrefix(context.reader.name));
  const locations: OpenLocation[] = [];
  for (const location of distinct) locations.push(await openLocation(location, context));
  const snapshotLocation = locations.find((location) => findCandidates(location, 'data').length > 0);
  const others = locations.filter((location) => locations.length === 1 || location !== snapshotLocation);
  const logLocation = others.findLast((location) => findCandidates(location, 'datalog').length > 0);
  if (!snapshotLocation && requiredFolders.includes('data')) throw missingFilesError('data', locations);
  // By passing the same location twice, the user confirms that there is no separate location for the logs.
  const areLogsOptional = distinct.length < namedLocations.length && requiredFolders.includes('data');
  if (!logLocation && !areLogsOptional) throw missingFilesError('datalog', others);
  return sourceOf({
    data: snapshotLocation && chooseFolder(snapshotLocation, 'data'),
    datalog: logLocation && chooseFolder(logLocation, 'datalog'),
  });
}

async function openLocation(named: NamedLocation, context: SourceContext): Promise<OpenLocation> {
  if (named.kind === 'dir') {
    const root = join(named.name, '.');
    return { ...named, root, location: await openFolder(root), nameOf: (path) => path };
  }
  const [name = '', ...rest] = named.name.split(':');
  const mountPoint = named.kind === 'volume' ? VOLUME_ROOT : '';
  const innerPath = posix.resolve('/', rest.join(':'));
  const root = posix.resolve(`${mountPoint}${innerPath}`);
  const open = named.kind === 'volume' ? openVolume : openContainer;
  const location = await open(name, root, context);
  return { ...named, root, location, nameOf: (path) => `${name}:${path.slice(mountPoint.length)}` };
}

/**
 * Returns the folders that have files of this kind. It prefers the named folder itself, and then `version-2` folders.
 */
function findCandidates({ location, root }: OpenLocation, folder: Folder): string[] {
  const all = [...location.folders]
    .filter(([, files]) => [...files.keys()].some((name) => isDataFile(folder, name)))
    .map(([path]) => path);
  const direct = [posix.join(root, VERSION_FOLDER), root].find((path) => all.includes(path));
  if (direct !== undefined) return [direct];
  const versionFolders = all.filter((path) => posix.basename(path) === VERSION_FOLDER);
  return versionFolders.length > 0 ? versionFolders.sort() : all.sort();
}

function chooseFolder(opened: OpenLocation, folder: Folder): LocatedFolder {
  const { kind, location, nameOf } = opened;
  const [path, ...others] = findCandidates(opened, folder);
  if (path !== undefined && others.length === 0) return { location, path };
  const paths = [...new Set(FOLDERS.flatMap((dataFolder) => findCandidates(opened, dataFolder)))].sort();
  const lines = paths.map((candidate) => {
    const names = [...(location.folders.get(candidate)?.keys() ?? [])];
    const newest = [snapshotsIn(names)[0], logsSince(names, 0n).at(-1)].filter(Boolean).join(' and ');
    return `  ${formatFlag({ kind, name: nameOf(candidate) })}: up to ${newest}`;
  });
  const heading = `Found ${FILE_KINDS[folder]}s in several subfolders of ${describeLocation(opened)}:`;
  throw new ZkdError('usage', [heading, ...lines].join('\n'), {
    suggestions: ['Pass the folders with the snapshots and the logs of a single server'],
    details: { candidates: paths.map(nameOf) },
  });
}

function missingFilesError(folder: Folder, locations: readonly NamedLocation[]): ZkdError {
  const message = `No ZooKeeper ${FILE_KINDS[folder]} was found in ${locations.map(describeLocation).join(' or ')}`;
  if (folder === 'data') return new ZkdError('usage', message, { suggestions: ["Also pass the server's dataDir"] });
  return new ZkdError('usage', `${message}, so the latest changes would be missing`, {
    suggestions: [
      "Also pass the server's dataLogDir",
      'To restore without logs, pass the location of the snapshots twice',
    ],
  });
}
