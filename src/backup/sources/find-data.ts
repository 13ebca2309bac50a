/** Finds the snapshots and logs of a server that zkd has not made, in the places that the user names. */
import { join, posix } from 'node:path';
import { ZkdError } from '../../errors.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { FOLDERS, isDataFile, logsSince, snapshotsIn, VERSION_FOLDER, type Folder } from '../formats/data-files.js';
import { sourceOf, type DataPlace, type DataSource, type FolderInPlace } from './data-source.js';
import { containerPlace, readerPrefix, VOLUME_ROOT, volumePlace, type SourceContext } from './engine-locations.js';
import { folderPlace } from './local-files.js';
import { removeAbandoned } from './temporary-containers.js';

export interface NamedPlace {
  readonly kind: 'dir' | 'volume' | 'container';
  /** A volume or container may be followed by a colon and a path in it. */
  readonly name: string;
}

interface OpenPlace extends NamedPlace {
  readonly place: DataPlace;
  readonly root: string;
  /** How the user names one of its folders. */
  readonly nameOf: (path: string) => string;
}

const placeFlag = ({ kind, name }: NamedPlace): string => `--from-${kind} ${asShellWord(name)}`;
const inWords = ({ kind, name }: NamedPlace): string => `${kind === 'dir' ? 'folder' : kind} "${name}"`;
const WHAT = { data: 'snapshot', datalog: 'transaction log' } as const;

/**
 * Takes one place, or two: one with the snapshots and one with the logs. Rejects with `usage` if what is `needed` is
 * missing, or is there several times: ZooKeeper would start with old data.
 */
export async function findData(
  named: readonly NamedPlace[],
  needed: readonly Folder[],
  context: SourceContext,
): Promise<DataSource> {
  const distinct = [...new Map(named.map((one) => [placeFlag(one), one])).values()];
  // One that is left would keep the volumes from being removed. Two restores cannot make the same ensemble.
  if (named.some(({ kind }) => kind === 'volume'))
    await removeAbandoned(await context.openEngine(), context.reader && readerPrefix(context.reader.name));
  const places: OpenPlace[] = [];
  for (const one of distinct) places.push(await openPlace(one, context));
  const ofSnapshots = places.find((one) => candidates(one, 'data').length > 0);
  const others = places.filter((one) => places.length === 1 || one !== ofSnapshots);
  const ofLogs = others.findLast((one) => candidates(one, 'datalog').length > 0);
  if (!ofSnapshots && needed.includes('data')) throw missing('data', places);
  // The same place given twice means that no place for the logs was forgotten.
  const mayLackLogs = distinct.length < named.length && needed.includes('data');
  if (!ofLogs && !mayLackLogs) throw missing('datalog', others);
  return sourceOf({ data: ofSnapshots && choose(ofSnapshots, 'data'), datalog: ofLogs && choose(ofLogs, 'datalog') });
}

async function openPlace(named: NamedPlace, context: SourceContext): Promise<OpenPlace> {
  if (named.kind === 'dir') {
    const root = join(named.name, '.');
    return { ...named, root, place: await folderPlace(root), nameOf: (path) => path };
  }
  const [name = '', ...rest] = named.name.split(':');
  const top = named.kind === 'volume' ? VOLUME_ROOT : '';
  const root = posix.resolve(`${top}${posix.resolve('/', rest.join(':'))}`);
  const place = await (named.kind === 'volume' ? volumePlace : containerPlace)(name, root, context);
  return { ...named, root, place, nameOf: (path) => `${name}:${path.slice(top.length)}` };
}

/** The folder that is named counts before those below it, and ZooKeeper's own folders before others. */
function candidates({ place, root }: OpenPlace, folder: Folder): string[] {
  const all = [...place.folders]
    .filter(([, files]) => [...files.keys()].some((name) => isDataFile(folder, name)))
    .map(([path]) => path);
  const direct = [posix.join(root, VERSION_FOLDER), root].find((path) => all.includes(path));
  const usual = all.filter((path) => posix.basename(path) === VERSION_FOLDER);
  return direct === undefined ? (usual.length > 0 ? usual : all).sort() : [direct];
}

function choose(within: OpenPlace, folder: Folder): FolderInPlace {
  const { kind, place, nameOf } = within;
  const [path, ...others] = candidates(within, folder);
  if (path !== undefined && others.length === 0) return { place, path };
  const paths = [...new Set(FOLDERS.flatMap((one) => candidates(within, one)))].sort();
  const lines = paths.map((one) => {
    const names = [...(place.folders.get(one)?.keys() ?? [])];
    const newest = [snapshotsIn(names)[0], logsSince(names, 0n).at(-1)].filter(Boolean).join(' and ');
    return `  ${placeFlag({ kind, name: nameOf(one) })}: up to ${newest}`;
  });
  throw new ZkdError(
    'usage',
    [`There are ${WHAT[folder]}s in several places of ${inWords(within)}:`, ...lines].join('\n'),
    {
      suggestions: ['Name the snapshots and the logs of one server'],
      details: { candidates: paths.map(nameOf) },
    },
  );
}

function missing(folder: Folder, places: readonly NamedPlace[]): ZkdError {
  const what = `There is no ${WHAT[folder]} of ZooKeeper in ${places.map(inWords).join(' or ')}`;
  if (folder === 'data') return new ZkdError('usage', what, { suggestions: ["Name the server's dataDir too"] });
  return new ZkdError('usage', `${what}, so the latest changes would be missing`, {
    suggestions: ["Name the server's dataLogDir too", 'To restore without logs, name the place of the snapshots twice'],
  });
}
