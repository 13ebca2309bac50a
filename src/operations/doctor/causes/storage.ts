/** Follows the storage of a container: its configured folders, their mounts, and the age of its volumes. Pure. */
import { posix } from 'node:path';
import { manualPage } from '../../../runtime/manual.js';
import { formatList, pluralize } from '../../../runtime/text/plural.js';
import { advice, cmd, inNewContainer, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable, isAnonymousVolume } from '../../../servers/access/index.js';
import { findMount } from '../../../servers/images/index.js';
import { quoteLog } from '../../../servers/server-log/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import type { Explanation } from '../checks/log.js';
import type { Facts } from '../facts.js';
import { fail, ranked, type Finding } from '../finding.js';
import { isEmpty, labelOf, setupOf } from '../members.js';
import { findLostLogs, findSupersededSnapshot, type LostLogs } from '../replaced-logs.js';
import { serviceOf } from '../definition/config-source.js';
import type { ServerFacts } from '../server-facts.js';
import { quoteForCompose } from '../suggest-change.js';
import { findDataStorage, findStorage } from '../storage.js';
import { suggestStartUnlessRecreated } from './container.js';

const MAX_NAMED_ZNODES = 6;

/** Explains the outage of a container whose zoo.cfg does not use the folders that the image prepares. */
export function explainWrongFolder(server: ServerFacts): Explanation | undefined {
  const setup = setupOf(server);
  const { data } = findDataStorage(server) ?? {};
  const { ZOO_DATA_DIR: prepared, ZOO_DATA_LOG_DIR: preparedLogs } = server.runtime?.env ?? {};
  // With a `myid`, the server has been using that folder, and its data must not be left behind.
  if (!setup || !data || data.mountPoint !== undefined || setup.myId !== undefined) return undefined;
  // A standalone server needs no `myid`, so only its files show that.
  if (ifAvailable(server.files?.copy) && !isEmpty(server)) return undefined;
  if (prepared === undefined || findStorage(server, prepared).mountPoint === undefined) return undefined;
  const settings = [`dataDir=${prepared}`, ...(preparedLogs === undefined ? [] : [`dataLogDir=${preparedLogs}`])];
  const isMounted = findMount(setup.configFile ?? '', server.runtime?.container) === 'user';
  const change = server.runtime?.env['ZOO_CFG_EXTRA']?.includes('dataDir=')
    ? inNewContainer('Remove dataDir and dataLogDir from ZOO_CFG_EXTRA, and recreate the container')
    : `In ${isMounted ? 'the file that is mounted at ' : ''}${setup.configFile} of ${labelOf(server)}, set ${settings.join(' and ')}`;
  return {
    cause: `its zoo.cfg has dataDir=${data.folder}, which is on no volume, but the image writes myid to the volume ${prepared}`,
    fixes: [change, ...suggestStartUnlessRecreated([change], server)],
  };
}

/** Reports that a server has started without its transaction logs, unless the live tree has all of their znodes. */
export function reportReplacedLogs(server: ServerFacts, facts: Facts): Finding | undefined {
  const lost = findLostLogs(facts);
  const storage = findDataStorage(server);
  if (!lost?.affected.includes(server) || !storage) return undefined;
  const { lostZnodes } = facts;
  const volumes = lost.volumes.filter((volume) => lostZnodes?.has(volume) ?? true);
  if (volumes.length === 0) return undefined;
  const paths = [...(lostZnodes?.values() ?? [])].flat();
  const isCompared = paths.length > 0;
  const missing = isCompared
    ? `so these znodes are missing or outdated: ${formatPaths(paths)}`
    : 'and zkd could not check which writes are missing';
  const location = `the unused ${pluralize(volumes.length, 'volume')} ${formatList(volumes.map(formatVolume))}`;
  const finding = fail(
    `${storage.logs.mountPoint} was replaced by a new anonymous volume, ${missing}. The old transaction logs are on ${location}`,
    ...suggestRecovery({ ...lost, volumes }, isCompared),
    suggestNamedVolume(server, lost.affected.length > 1 ? 'NAME' : labelOf(server)),
  );
  return ranked(finding, { explains: ['copies', 'lost-data'], movesData: true });
}

export function formatPaths(paths: readonly string[]): string {
  const named = quoteLog(paths.slice(0, MAX_NAMED_ZNODES).join(', '));
  return paths.length > MAX_NAMED_ZNODES ? `${named} and ${paths.length - MAX_NAMED_ZNODES} more` : named;
}

/** Suggests moving the logs to a named volume. With a placeholder as `name`, all members share the step. */
function suggestNamedVolume(server: ServerFacts, name: string): Suggestion {
  const mountPoint = findDataStorage(server)?.logs.mountPoint ?? '';
  const source = { mount: ['--volumes-from', `${name}:ro`], path: mountPoint };
  // A named volume with the old logs may have the usual name, and the copy would overwrite them.
  const suffix = server.orphanedLogs?.some((volume) => volume.endsWith('-datalog')) ? 'new-logs' : 'datalog';
  return suggestNewVolume(server, { name, source, volume: `${name}-${suffix}`, mountPoint });
}

interface VolumeCopy {
  /** The name of the container. */
  readonly name: string;
  /** The flags that mount the files, and the path at which they then are. */
  readonly source: { readonly mount: readonly string[]; readonly path: string };
  readonly volume: string;
  readonly mountPoint: string;
}

/** Suggests copying files to a new named volume, and giving that to a server. */
export function suggestNewVolume(server: ServerFacts, { name, source, volume, mountPoint }: VolumeCopy): Suggestion {
  const mounts = [...source.mount, '--volume', `${volume}:/copy`];
  const image = server.runtime?.container?.image ?? [];
  const copy = cmd`docker run --rm --user 0 ${mounts} --entrypoint cp ${image} -a ${source.path}/. /copy`;
  // Compose adds a prefix to the name of any other volume, and would mount an empty one.
  const recreate = inNewContainer(
    serviceOf(server)
      ? `add ${quoteForCompose(`${volume}:${mountPoint}`)} to its "volumes", and "${volume}: {external: true}" to the top-level "volumes"`
      : advice`recreate it with ${cmd`--volume ${volume}:${mountPoint}`} (an external volume in Compose)`,
  );
  return advice`Stop the container ${name}, run "${copy}", and ${recreate}`;
}

export const formatVolume = (name: string): string => (isAnonymousVolume(name) ? name.slice(0, 12) : name);

interface SnapshotSource {
  /** The commands that must run before a restore can use the flags. */
  readonly preparations: readonly Suggestion[];
  readonly flags: readonly string[];
}

/** Returns where a restore finds the snapshot that the old logs continue. */
function locateSnapshot(server: ServerFacts, affected: readonly ServerFacts[]): SnapshotSource {
  const { volume, folder = '' } = findDataStorage(server)?.data ?? {};
  const snapshot = findSupersededSnapshot(server, affected);
  if (snapshot === undefined) return { preparations: [], flags: volume === undefined ? [] : ['--from-volume', volume] };
  const container = labelOf(server);
  const original = `${container}:${posix.join(folder, VERSION_FOLDER, snapshot)}`;
  const copy = `${container}-${snapshot}`;
  const keepOutOfGit = cmd`sh -c ${'echo "*" >"$0"'} ${copy}/.gitignore`;
  return {
    preparations: [cmd`mkdir -p -m 700 ${copy}`, keepOutOfGit, cmd`docker cp ${original} ${copy}`],
    flags: ['--from-dir', copy],
  };
}

/** Suggests one restore for each volume. Without a comparison with the live tree, it suggests only the previews. */
function suggestRecovery({ first: server, affected, volumes }: LostLogs, isCompared: boolean): Suggestion[] {
  const { preparations, flags } = locateSnapshot(server, affected);
  const preview = isCompared ? [] : ['--dry-run'];
  const [first = '', ...later] = volumes.map(
    (volume) => cmd`zkd znode restore / ${flags} --from-volume ${volume} ${preview}`,
  );
  const commands = joinSuggestions([...preparations, first], ' && ');
  // Nothing but its age relates an unused volume to this server.
  const action = isCompared
    ? 'Bring the znodes back, and confirm only if the preview shows your own. It also reverts newer writes to them'
    : `See which znodes differ, and follow "Restore lost transaction logs" in ${manualPage('backup.md')} if yours are missing`;
  return [
    advice`Do not prune volumes. ${action}: ${commands}`,
    ...later.map((restore) => advice`Do the same with the logs of the next container: ${restore}`),
  ];
}
