/** Lists the folders with ZooKeeper's files on any number of mounts, in one temporary container. It only reads. */
import { posix } from 'node:path';
import { IDLE_COMMAND, withRandomSuffix, withTemporaryContainer } from '../../../cluster/index.js';
import type { Engine, VolumeMount } from '../../../engine/index.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import { compare } from '../../../runtime/compare.js';
import { isFirstTransaction, logsIn, snapshotsIn, VERSION_FOLDER, zxidIn } from '../../../zookeeper/files/index.js';
import LIST_SCRIPT from './list-data-folders.sh';
import type { ServerImage } from '../../../engine/images/index.js';

/** A `dataDir` or `dataLogDir`. Times are in Unix milliseconds, but have whole seconds. */
export interface FolderContent {
  /** Its path within the mount, which is `/` for the mount itself. */
  readonly subfolder: string;
  readonly myId: number | undefined;
  /** When a server first started on it. The folder last changed when that server created version-2 in it. */
  readonly startedAtMs: number;
  /** When a snapshot or a log was last written, or 0 if there is none. */
  readonly writtenAtMs: number;
  /** The zxids in the names of the newest files. They are undefined if there is no such file. */
  readonly newestSnapshot: bigint | undefined;
  readonly newestLog: bigint | undefined;
  readonly oldestLog: bigint | undefined;
}

export type MountSource = Pick<VolumeMount, 'volume' | 'hostPath'>;

const MOUNT_ROOT = '/search';
/** A mount may be on a file server that does not respond. */
const LIST_TIMEOUT_MS = 10_000;

/** The times of files have whole seconds. */
export const ROUNDING_MS = 1000;

export const hasSnapshots = ({ newestSnapshot }: FolderContent): boolean => newestSnapshot !== undefined;
export const hasLogs = ({ newestLog }: FolderContent): boolean => newestLog !== undefined;

/** A server creates both its folders at its first start. */
export const startedTogether = (a: FolderContent, b: FolderContent): boolean =>
  Math.abs(a.startedAtMs - b.startedAtMs) <= ROUNDING_MS;

/** Returns whether logs need no snapshot, and `folders` have none for them. A young ZooKeeper 3.4 leaves such logs. */
export const standsAlone = (logs: FolderContent, folders: readonly FolderContent[]): boolean =>
  isFirstTransaction(logs.oldestLog ?? 0n) &&
  !folders.some(
    (folder) => hasSnapshots(folder) && (folder === logs || (!hasLogs(folder) && startedTogether(folder, logs))),
  );

/** Returns where the temporary container has a source. */
export const mountPathOf = (index: number): string => `${MOUNT_ROOT}/${index}`;

/**
 * Calls `work` while the container runs. It gets each folder with its mount, the last written first, or undefined if
 * the listing has failed or taken too long. `image` must have a shell.
 */
export function withDataFolders<Source extends MountSource, Result>(
  engine: Engine,
  image: ServerImage,
  sources: readonly Source[],
  work: (folders: (Source & FolderContent)[] | undefined, container: string) => Promise<Result>,
): Promise<Result> {
  const spec = {
    cluster: '',
    name: withRandomSuffix('zkd-source-'),
    image,
    user: '0:0',
    entrypoint: IDLE_COMMAND,
    command: [],
    mounts: sources.map(({ volume, hostPath }, index) => ({
      volume,
      hostPath,
      target: mountPathOf(index),
      readOnly: true,
    })),
  };
  return withTemporaryContainer(engine, spec, async (container) => {
    await engine.startContainer(container);
    const listing = engine.exec(container, { command: ['sh', '-c', LIST_SCRIPT, 'sh', MOUNT_ROOT] });
    const result = await waitAtMost(LIST_TIMEOUT_MS, listing);
    const folders = result?.exitCode === 0 ? parseFolders(result.stdout.toString(), sources) : undefined;
    return work(folders, container);
  });
}

function parseFolders<Source extends MountSource>(
  output: string,
  sources: readonly Source[],
): (Source & FolderContent)[] {
  const lines = output.matchAll(/^(\d+) (.+)$/gm);
  const numbers = new Map(Array.from(lines, ([, number, path = '']) => [path, Number(number)]));
  const paths = [...numbers.keys()];
  const folders = paths.flatMap((path) => {
    const source = sources[Number(path.split('/')[2])];
    if (!source || posix.basename(path) !== VERSION_FOLDER) return [];
    const files = paths.filter((file) => file.startsWith(`${path}/`));
    return { ...source, ...describeFolder(posix.dirname(path), files, numbers) };
  });
  return folders.sort(compareLastWrites);
}

/** Sorts the folder that was written last first. */
export function compareLastWrites(a: MountSource & FolderContent, b: MountSource & FolderContent): number {
  // The members of an ensemble write in the same second, and the engine lists its volumes in any order.
  return b.writtenAtMs - a.writtenAtMs || compare(a.volume ?? '', b.volume ?? '');
}

function describeFolder(folder: string, files: readonly string[], numbers: ReadonlyMap<string, number>): FolderContent {
  const names = files.map((path) => posix.basename(path));
  const zxidOf = (name: string | undefined): bigint | undefined => (name === undefined ? undefined : zxidIn(name));
  return {
    subfolder: `/${folder.split('/').slice(3).join('/')}`,
    myId: numbers.get(`${folder}/myid`),
    startedAtMs: 1000 * (numbers.get(folder) ?? NaN),
    writtenAtMs: 1000 * files.reduce((latest, path) => Math.max(latest, numbers.get(path) ?? 0), 0),
    newestSnapshot: zxidOf(snapshotsIn(names)[0]),
    newestLog: zxidOf(logsIn(names).at(-1)),
    oldestLog: zxidOf(logsIn(names)[0]),
  };
}

/** Returns those of the volumes that have a snapshot or a log, or all of them if they cannot be listed. */
export function findVolumesWithData(engine: Engine, image: ServerImage, volumes: readonly string[]): Promise<string[]> {
  const sources = volumes.map((volume) => ({ volume }));
  return withDataFolders(engine, image, sources, async (folders) => {
    const withFiles = folders?.filter((folder) => hasSnapshots(folder) || hasLogs(folder)) ?? sources;
    return volumes.filter((name) => withFiles.some(({ volume }) => volume === name));
  });
}
