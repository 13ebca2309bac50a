/** Finds the snapshots and logs of external servers in the locations that the user names. */
import { formatList } from '../../../runtime/text/plural.js';
import { join, posix } from 'node:path';
import { ZkdError } from '../../../errors.js';
import type { DataLocation } from '../../../servers/access/index.js';
import { FOLDERS, Stock, type Folder } from '../../../zookeeper/files/index.js';
import { sourceOf, type DataSource, type LocatedFolder, type ReadContext } from './data-source.js';
import {
  removeAbandonedReaders,
  openContainer,
  VOLUME_ROOT,
  openVolume,
  type SourceContext,
} from './engine-locations.js';
import { findFolders } from './find-folders.js';
import { groupLocations, isSingleServer, type LocationContent } from './group-locations.js';
import { openFolder } from './local-files.js';
import { chooseServer, listServers, startsWithFirstTransaction, readServers, type Server } from './take-stock.js';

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

interface SearchedLocation extends OpenLocation, LocationContent {
  /** Whether the user has passed the location twice, to confirm that there is no separate location for the logs. */
  readonly isRepeated: boolean;
}

/** A server with the locations of its files. */
interface LocatedServer extends Server {
  readonly locations: readonly SearchedLocation[];
  /** The locations in which its logs were searched. */
  readonly logLocations: readonly SearchedLocation[];
}

const flagOf = ({ kind, name }: NamedLocation): string[] => [`--from-${kind}`, name];
const isSameLocation = (a: NamedLocation, b: NamedLocation): boolean => a.kind === b.kind && a.name === b.name;
const describeLocation = ({ kind, name }: NamedLocation): string => `${kind === 'dir' ? 'folder' : kind} "${name}"`;
const FILE_KINDS = { data: 'snapshot', datalog: 'transaction log' } as const;

/**
 * Finds the data of a server, or the best data of several. The files of each are in one location, or in two: one with
 * the snapshots and one with the logs. Rejects with `usage` if required files are missing or ambiguous, because
 * ZooKeeper would then start with old data.
 */
export async function findData(
  namedLocations: readonly NamedLocation[],
  requiredFolders: readonly Folder[],
  context: SourceContext,
): Promise<DataSource> {
  const needsSnapshot = requiredFolders.includes('data');
  const locations = await openLocations(namedLocations, context);
  const isSingle = namedLocations.length <= 2 && isSingleServer(locations);
  const groups = isSingle ? [locations] : groupLocations(locations);
  if (!groups) throw unpairedError(locations);
  const servers: LocatedServer[] = [];
  for (const group of groups) servers.push(await locateServer(group, needsSnapshot, context));
  const [only, ...others] = servers;
  const server = only && others.length === 0 ? only : await chooseServer(servers, needsSnapshot, context);
  await checkRequiredFiles(server, needsSnapshot);
  return server.source;
}

async function openLocations(
  namedLocations: readonly NamedLocation[],
  context: SourceContext,
): Promise<SearchedLocation[]> {
  if (namedLocations.some(({ kind }) => kind === 'volume')) await removeAbandonedReaders(context);
  const locations: SearchedLocation[] = [];
  for (const named of namedLocations) {
    if (locations.some((other) => isSameLocation(named, other))) continue;
    const isRepeated = namedLocations.filter((other) => isSameLocation(named, other)).length > 1;
    locations.push(searchLocation(await openLocation(named, context), isRepeated));
  }
  return locations;
}

const searchLocation = (opened: OpenLocation, isRepeated: boolean): SearchedLocation => ({
  ...opened,
  isRepeated,
  hasSnapshots: findFolders(opened, 'data').length > 0,
  hasLogs: findFolders(opened, 'datalog').length > 0,
  isEntireServer: isRepeated || (opened.kind === 'container' && opened.root === '/'),
});

async function locateServer(
  locations: readonly SearchedLocation[],
  needsSnapshot: boolean,
  context: ReadContext,
): Promise<LocatedServer> {
  const snapshotLocation = locations.find(({ hasSnapshots }) => hasSnapshots);
  const logLocations = locations.filter((location) => locations.length === 1 || location !== snapshotLocation);
  const logLocation = logLocations.find(({ hasLogs }) => hasLogs);
  const locate = async (opened: OpenLocation | undefined, folder: Folder): Promise<LocatedFolder | undefined> => {
    if (!opened) return undefined;
    const [path = '', ...others] = findFolders(opened, folder);
    if (others.length > 0) throw await severalServersError(opened, folder, needsSnapshot, context);
    return { location: opened.location, path };
  };
  const data = await locate(snapshotLocation, 'data');
  const datalog = await locate(logLocation, 'datalog');
  const isSplit = snapshotLocation && logLocation && snapshotLocation !== logLocation;
  if (isSplit && (snapshotLocation.hasLogs || logLocation.hasSnapshots))
    context.observer.warn(
      `Using only the snapshots in ${describeLocation(snapshotLocation)}, and only the logs in ${describeLocation(logLocation)}`,
    );
  const source = { ...sourceOf({ data, datalog }), hasSeparateLogs: isSplit };
  return { flags: locations.flatMap(flagOf), source, locations, logLocations };
}

async function checkRequiredFiles(
  { source, locations, logLocations }: LocatedServer,
  needsSnapshot: boolean,
): Promise<void> {
  const { data, datalog } = source.files;
  if (needsSnapshot && data.size === 0 && !(await startsWithFirstTransaction(source)))
    throw missingFilesError('data', locations);
  const areLogsOptional = needsSnapshot && locations.some(({ isRepeated }) => isRepeated);
  if (datalog.size === 0 && !areLogsOptional) throw missingFilesError('datalog', logLocations);
}

async function openLocation(named: NamedLocation, context: SourceContext): Promise<OpenLocation> {
  if (named.kind === 'dir') {
    const root = join(named.name, '.');
    return { ...named, root, location: await openFolder(root, context.signal), nameOf: (path) => path };
  }
  const [name = '', ...rest] = named.name.split(':');
  const mountPoint = named.kind === 'volume' ? VOLUME_ROOT : '';
  const innerPath = posix.resolve('/', rest.join(':'));
  const root = posix.resolve(`${mountPoint}${innerPath}`);
  const open = named.kind === 'volume' ? openVolume : openContainer;
  const location = await open(name, root, context);
  return { ...named, root, location, nameOf: (path) => `${name}:${path.slice(mountPoint.length)}` };
}

/** Returns the error for a location with the folders of several servers. It says what each server has. */
async function severalServersError(
  opened: OpenLocation,
  folder: Folder,
  needsSnapshot: boolean,
  context: ReadContext,
): Promise<ZkdError> {
  const { nameOf } = opened;
  const paths = [...new Set(FOLDERS.flatMap((dataFolder) => findFolders(opened, dataFolder)))].sort();
  const folders = paths.map((path) => searchLocation(narrowTo(opened, path), false));
  const servers: Server[] = [];
  for (const group of groupLocations(folders) ?? folders.map((each) => [each]))
    servers.push(await locateServer(group, needsSnapshot, context));
  const lines = listServers(new Stock(await readServers(servers, needsSnapshot, context)));
  const heading = `Found ${FILE_KINDS[folder]}s in several subfolders of ${describeLocation(opened)}:`;
  return new ZkdError('usage', [heading, ...lines].join('\n'), {
    suggestions: ['Pass the flags of one of these lines, or of all lines to use the best one'],
    details: { candidates: paths.map(nameOf) },
  });
}

/** Returns a location that has only one folder of another, without its subfolders. */
function narrowTo(opened: OpenLocation, path: string): OpenLocation {
  const { location } = opened;
  const folders = new Map([...location.folders].filter(([other]) => other === path));
  const read: DataLocation['read'] = (file, size) => location.read(file, size);
  return { ...opened, name: opened.nameOf(path), root: path, location: { folders, read } };
}

function unpairedError(locations: readonly SearchedLocation[]): ZkdError {
  const lines = locations.map((location) => {
    const kinds = FOLDERS.filter((folder) => findFolders(location, folder).length > 0);
    const content = formatList(kinds.map((folder) => `${FILE_KINDS[folder]}s`));
    return `  ${describeLocation(location)}: ${content || 'no data'}`;
  });
  return new ZkdError('usage', ['It is unclear which logs belong to which snapshots:', ...lines].join('\n'), {
    suggestions: ["Pass each server's dataDir, followed by its dataLogDir"],
  });
}

function missingFilesError(folder: Folder, locations: readonly NamedLocation[]): ZkdError {
  const message = `No ZooKeeper ${FILE_KINDS[folder]} was found in ${formatList(locations.map(describeLocation), 'or')}`;
  if (folder === 'data') return new ZkdError('usage', message, { suggestions: ["Also pass the server's dataDir"] });
  return new ZkdError('usage', `${message}, so the latest changes would be missing`, {
    suggestions: [
      "Also pass the server's dataLogDir",
      'To restore without logs, pass the location of the snapshots twice',
    ],
  });
}
