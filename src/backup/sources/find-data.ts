/** Finds the snapshots and logs of a server that zkd has not made, in the places that the user names. */
import { join, posix } from 'node:path';
import { ZkdError } from '../../errors.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { FOLDERS, isDataFile, logsSince, snapshotsIn, VERSION_FOLDER, type Folder } from '../formats/data-files.js';
import { sourceOf, type DataLocation, type DataSource, type LocatedFolder } from './data-source.js';
import { openContainer, readerPrefix, VOLUME_ROOT, openVolume, type SourceContext } from './engine-locations.js';
import { openFolder } from './local-files.js';
import { removeAbandonedContainers } from './temporary-containers.js';

export interface NamedLocation {
  readonly kind: 'dir' | 'volume' | 'container';
  /** A volume or container may be followed by a colon and a path in it. */
  readonly name: string;
}

interface OpenLocation extends NamedLocation {
  readonly location: DataLocation;
  readonly root: string;
  /** How the user names one of its folders. */
  readonly nameOf: (path: string) => string;
}

const formatFlag = ({ kind, name }: NamedLocation): string => `--from-${kind} ${asShellWord(name)}`;
const describeLocation = ({ kind, name }: NamedLocation): string => `${kind === 'dir' ? 'folder' : kind} "${name}"`;
const FILE_KINDS = { data: 'snapshot', datalog: 'transaction log' } as const;

/**
 * Takes one place, or two: one with the snapshots and one with the logs. Rejects with `usage` if what is `requiredFolders` is
 * missing, or is there several times: ZooKeeper would start with old data.
 */
export async function findData(
  named: readonly NamedLocation[],
  requiredFolders: readonly Folder[],
  context: SourceContext,
): Promise<DataSource> {
  const distinct = [...new Map(named.map((one) => [formatFlag(one), one])).values()];
  // One that is left would keep the volumes from being removed. Two restores cannot make the same ensemble.
  if (named.some(({ kind }) => kind === 'volume'))
    await removeAbandonedContainers(await context.openEngine(), context.reader && readerPrefix(context.reader.name));
  const locations: OpenLocation[] = [];
  for (const one of distinct) locations.push(await openLocation(one, context));
  const snapshotLocation = locations.find((one) => findCandidates(one, 'data').length > 0);
  const others = locations.filter((one) => locations.length === 1 || one !== snapshotLocation);
  const logLocation = others.findLast((one) => findCandidates(one, 'datalog').length > 0);
  if (!snapshotLocation && requiredFolders.includes('data')) throw missingFilesError('data', locations);
  // The same place given twice means that no place for the logs was forgotten.
  const areLogsOptional = distinct.length < named.length && requiredFolders.includes('data');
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
  const top = named.kind === 'volume' ? VOLUME_ROOT : '';
  const root = posix.resolve(`${top}${posix.resolve('/', rest.join(':'))}`);
  const location = await (named.kind === 'volume' ? openVolume : openContainer)(name, root, context);
  return { ...named, root, location, nameOf: (path) => `${name}:${path.slice(top.length)}` };
}

/** The folder that is named counts before those below it, and ZooKeeper's own folders before others. */
function findCandidates({ location, root }: OpenLocation, folder: Folder): string[] {
  const all = [...location.folders]
    .filter(([, files]) => [...files.keys()].some((name) => isDataFile(folder, name)))
    .map(([path]) => path);
  const direct = [posix.join(root, VERSION_FOLDER), root].find((path) => all.includes(path));
  const versionFolders = all.filter((path) => posix.basename(path) === VERSION_FOLDER);
  return direct === undefined ? (versionFolders.length > 0 ? versionFolders : all).sort() : [direct];
}

function chooseFolder(opened: OpenLocation, folder: Folder): LocatedFolder {
  const { kind, location, nameOf } = opened;
  const [path, ...others] = findCandidates(opened, folder);
  if (path !== undefined && others.length === 0) return { location, path };
  const paths = [...new Set(FOLDERS.flatMap((one) => findCandidates(opened, one)))].sort();
  const lines = paths.map((one) => {
    const names = [...(location.folders.get(one)?.keys() ?? [])];
    const newest = [snapshotsIn(names)[0], logsSince(names, 0n).at(-1)].filter(Boolean).join(' and ');
    return `  ${formatFlag({ kind, name: nameOf(one) })}: up to ${newest}`;
  });
  throw new ZkdError(
    'usage',
    [`There are ${FILE_KINDS[folder]}s in several places of ${describeLocation(opened)}:`, ...lines].join('\n'),
    {
      suggestions: ['Name the snapshots and the logs of one server'],
      details: { candidates: paths.map(nameOf) },
    },
  );
}

function missingFilesError(folder: Folder, locations: readonly NamedLocation[]): ZkdError {
  const message = `There is no ${FILE_KINDS[folder]} of ZooKeeper in ${locations.map(describeLocation).join(' or ')}`;
  if (folder === 'data') return new ZkdError('usage', message, { suggestions: ["Name the server's dataDir too"] });
  return new ZkdError('usage', `${message}, so the latest changes would be missing`, {
    suggestions: ["Name the server's dataLogDir too", 'To restore without logs, name the place of the snapshots twice'],
  });
}
