/** Reports where the data is that the servers have started without. No step deletes or overwrites a file. Pure. */
import { ANY_APPLICATION, STOP_ANY_APPLICATION } from '../../../applications/index.js';
import {
  advice,
  cmd,
  inNewContainer,
  uniqueSuggestions,
  type Advice,
  type Suggestion,
} from '../../../runtime/text/suggestion.js';
import { isAnonymousVolume } from '../../../servers/access/index.js';
import { CONFIG_FILE, quoteLog, withSettings } from '../../../servers/server-log/index.js';
import { hasSnapshots, type MountedFolder, type UnusedFolder } from '../../data/index.js';
import { suggestStartUnlessRecreated } from '../causes/container.js';
import { formatVolume, suggestNewVolume } from '../causes/storage.js';
import type { DataSet, Facts } from '../facts.js';
import { fail, OUTAGE_SYMPTOMS, pass, ranked, type Finding, type OptionalCheck } from '../finding.js';
import { hasEmptyTree, isRelease34, labelOf, setupOf } from '../members.js';
import {
  findDisplacedContainer,
  findLostSnapshots,
  findMountedData,
  findUnusedData,
  listDataSets,
  type LostSnapshots,
} from '../missing-data.js';
import { findLostLogs } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage, findFreeSuffix } from '../storage.js';
import { serviceOf } from '../definition/config-source.js';
import { appliesVariables, quoteForCompose } from '../suggest-change.js';
import { formatList } from '../../../runtime/text/plural.js';

type Folder = MountedFolder | UnusedFolder;

export const MAX_CANDIDATES = 3;

/** Extends the check of the servers' own files. Its advice would leave behind the data that is elsewhere. */
export const withMissingData =
  (check: OptionalCheck): OptionalCheck =>
  (facts) =>
    reportTakenPorts(facts) ??
    reportMountedData(facts) ??
    reportLostSnapshots(facts) ??
    addCandidates(check(facts), facts);

const dataFailure = (cause: string, fixes: readonly Suggestion[], movesData = false): Finding =>
  ranked(fail(cause, ...fixes), {
    rank: 'data',
    explains: [...OUTAGE_SYMPTOMS, 'one-ensemble', 'same-data'],
    movesData,
  });

const formatDistinct = (items: readonly string[]): string => formatList(new Set(items));

const isMounted = (folder: Folder): folder is MountedFolder => 'container' in folder;

function describeFolder(folder: Folder): string {
  if (!isMounted(folder)) return `the unused volume ${formatVolume(folder.volume)}`;
  const volume = folder.volume === undefined ? '' : ` (volume ${formatVolume(folder.volume)})`;
  return `${folder.path} of ${folder.container}${volume}`;
}

export const describeData = ({ snapshots, logs = snapshots }: DataSet<Folder>): string =>
  formatDistinct([snapshots, logs].map(describeFolder));

export function formatSource(folder: Folder): string[] {
  if (isMounted(folder)) return ['--from-container', `${folder.container}:${folder.path}`];
  return ['--from-volume', folder.subfolder === '/' ? folder.volume : `${folder.volume}:${folder.subfolder}`];
}

/** Of several locations, the command uses the most complete one. The times of the files would not show that. */
export function suggestRestore(...sets: readonly DataSet<Folder>[]): Advice {
  // A location that is passed twice confirms that there are no logs.
  const sources = sets.flatMap(({ snapshots, logs }) =>
    logs === snapshots ? [snapshots] : [snapshots, logs ?? snapshots],
  );
  return cmd`zkd znode restore / ${sources.flatMap(formatSource)}`;
}

export const suggestPreview = (data: DataSet<Folder>): Advice => cmd`${suggestRestore(data).commands.flat()} --dry-run`;

function reportTakenPorts({ servers }: Facts): Finding | undefined {
  const pairs = servers.flatMap((server) => {
    const displaced = findDisplacedContainer(server);
    return displaced ? { server, displaced } : [];
  });
  if (pairs.length === 0) return undefined;
  const causes = pairs.map(({ server, displaced: { name, startError } }) => {
    const reason = quoteLog(startError.split(': ').slice(-2).join(': '));
    return `${labelOf(server)} has no znodes, and has taken the port of the container ${name}, which has data but could not start: "${reason}"`;
  });
  const stops = pairs.map(({ server: { runtime, name } }) =>
    runtime
      ? advice`Stop ${runtime.name}, and give it another port before it starts again: ${cmd`docker stop ${runtime.name}`}`
      : `Stop the process that listens on ${name}, and give it another port before it starts again`,
  );
  const names = pairs.map(({ displaced }) => displaced.name);
  return dataFailure(causes.join('; '), [...stops, cmd`docker start ${names}`]);
}

/**
 * Returns the mounted data that the server was probably meant to use. If the user has given it a volume of its own,
 * another mount is more likely a backup.
 */
function findIntendedData(server: ServerFacts): DataSet<MountedFolder>[] {
  const { mountPoint, isAnonymous } = findDataStorage(server)?.data ?? {};
  const hasOwnVolume = mountPoint !== undefined && !isAnonymous;
  return findMountedData(server)
    .filter(({ snapshots, logs = snapshots }) => snapshots.isExclusive && logs.isExclusive)
    .filter(({ snapshots }) => !hasOwnVolume || snapshots.mountPoint === mountPoint);
}

function reportMountedData({ servers, voters }: Facts): Finding | undefined {
  if (!servers.every(hasEmptyTree)) return undefined;
  const sets = servers.flatMap(findIntendedData);
  if (sets.length === 0) return undefined;
  const cause =
    `the ensemble has no znodes, but there is earlier data in ${sets.map(describeData).join(', and in ')}, which is not in use. ` +
    'If that is a backup or belongs to another ensemble, take none of the steps';
  const changes = servers.flatMap((server) => {
    const { snapshots, logs } = findOwnData(server, voters) ?? {};
    return snapshots && logs ? { server, snapshots, logs } : [];
  });
  // A member without the earlier data could win the election, and the others would then discard theirs.
  if (changes.length < servers.length || servers.filter(({ isVoter }) => isVoter).length < voters) {
    const restore = advice`Bring the znodes back, and confirm only if the preview shows your own: ${suggestRestore(...sets)}`;
    return dataFailure(cause, [restore]);
  }
  const stop = cmd`docker stop ${servers.map(labelOf)}`;
  const steps = changes.flatMap(({ server, snapshots, logs }) => suggestFolders(server, snapshots.path, logs.path));
  const isNamed = changes.every(({ snapshots, logs }) => [snapshots, logs].every(outlivesContainer));
  const stopAll = advice`Stop the applications first, and then all members, or the empty ones overwrite that data: ${stop}`;
  return dataFailure(cause, [servers.length > 1 ? stopAll : STOP_ANY_APPLICATION, ...steps], isNamed);
}

const outlivesContainer = ({ volume = '' }: MountedFolder): boolean => !isAnonymousVolume(volume);

/** Returns the only mounted data with which the server could start as the same member. */
function findOwnData(server: ServerFacts, voters: number): DataSet<MountedFolder> | undefined {
  const matches = findIntendedData(server)
    .filter(({ snapshots }) => hasSnapshots(snapshots) || isRelease34(server))
    .filter(({ snapshots: { myId } }) => (myId === undefined ? voters === 1 : myId === setupOf(server)?.myId));
  return matches.length === 1 ? matches[0] : undefined;
}

/** Suggests starting a server on other folders of its container. */
export function suggestFolders(server: ServerFacts, dataDir: string, dataLogDir: string): Suggestion[] {
  const name = labelOf(server);
  const variables = cmd`-e ZOO_DATA_DIR=${dataDir} -e ZOO_DATA_LOG_DIR=${dataLogDir}`;
  const lines = [`ZOO_DATA_DIR=${dataDir}`, `ZOO_DATA_LOG_DIR=${dataLogDir}`].map(quoteForCompose);
  const setting = serviceOf(server)
    ? `Set the variables ${formatDistinct(lines)}`
    : advice`Recreate ${name} with the same volumes and options, and with ${variables}`;
  const change = appliesVariables(server)
    ? inNewContainer(setting)
    : withSettings()`In ${CONFIG_FILE} of ${name}, set dataDir=${dataDir} and dataLogDir=${dataLogDir}`;
  return [change, ...suggestStartUnlessRecreated([change], server)];
}

/** Requires the snapshots of all members, because a quorum of the others could lose the writes of one. */
function reportLostSnapshots({ servers }: Facts): Finding | undefined {
  const repairs = servers.flatMap((server) => planSnapshotRepair(server) ?? []);
  if (repairs.length === 0 || repairs.length < servers.length) return undefined;
  const names = formatDistinct(servers.map(labelOf));
  const folders = formatDistinct(repairs.map(({ data }) => data.path));
  const locations = formatDistinct(repairs.map(({ found }) => describeFolder(found)));
  const cause =
    `${names}: ${folders} was replaced, so there are transaction logs but no snapshots. ` +
    `The candidate for the old snapshots is ${locations}, only because of its myid and the time of its first start`;
  const keepsLogs = repairs.every(({ logs }) => outlivesContainer(logs));
  const steps = repairs.flatMap(({ fixes }) => fixes);
  return dataFailure(cause, steps, keepsLogs);
}

function planSnapshotRepair(server: ServerFacts): (LostSnapshots & { readonly fixes: Suggestion[] }) | undefined {
  const lost = findLostSnapshots(server);
  if (!lost) return undefined;
  const { data, logs, found } = lost;
  if (isMounted(found)) return { ...lost, fixes: suggestFolders(server, found.path, logs.path) };
  const { mountPoint } = data;
  if (mountPoint === logs.mountPoint || found.subfolder !== data.subfolder) return undefined;
  // The server gets a copy, because the volume may belong to another one.
  const name = labelOf(server);
  const usualName = `${name}-from-${formatVolume(found.volume)}`;
  const volume = usualName + findFreeSuffix(server, [usualName]);
  const source = { mount: ['--volume', `${found.volume}:/old:ro`], path: '/old' };
  return { ...lost, fixes: [suggestNewVolume(server, { name, source, volume, mountPoint })] };
}

/** Names the most likely locations as candidates. It does not change the status, because the ensemble may be new. */
function addCandidates(finding: Finding | undefined, facts: Facts): Finding | undefined {
  const { servers } = facts;
  if (!servers.every(hasEmptyTree) || findLostLogs(facts)) return finding;
  const rivals = servers.flatMap(({ foundData }) => foundData?.rivals ?? []);
  const sets = [
    ...rivals.flatMap(({ folders }) => listDataSets(folders)),
    ...servers.flatMap(findMountedData),
    ...servers.flatMap(findUnusedData),
  ];
  // Snapshots without logs are usually left from a server that still has those logs.
  const [data, ...others] = sets.sort((a, b) => Number(a.logs === undefined) - Number(b.logs === undefined));
  if (!data) return finding;
  const first = advice`If it had data, a candidate is ${describeData(data)}, which may be another project's. Restore only one candidate, only if its preview shows your own znodes, and only after you have stopped any ${ANY_APPLICATION}: ${suggestPreview(data)}`;
  // All members find the same unused volumes.
  const alternatives = others
    .filter(({ snapshots }) => snapshots !== data.snapshots)
    .map((other) => advice`Another candidate: ${suggestPreview(other)}`);
  const previews = uniqueSuggestions([first, ...alternatives]);
  // The files of ZooKeeper 3.4 are not checked.
  const { cures, ...result } = finding ?? pass('the ensemble has no znodes');
  return { ...result, cures: [...previews.slice(0, MAX_CANDIDATES), ...cures] };
}
