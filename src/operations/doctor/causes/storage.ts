/** Follows the storage of a container: its configured folders, their mounts, and the age of its volumes. Pure. */
import { advice, cmd, inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { formatList } from '../../../runtime/text/plural.js';
import { ifAvailable, isAnonymousVolume } from '../../../servers/access/index.js';
import { findMount } from '../../../servers/images/index.js';
import { quoteLog } from '../../../servers/server-log/index.js';
import type { Explanation } from '../checks/log.js';
import { isEmpty, labelOf, setupOf } from '../members.js';
import { serviceOf } from '../definition/config-source.js';
import type { ServerFacts } from '../server-facts.js';
import { quoteForCompose } from '../suggest-change.js';
import { findDataStorage, findStorage, requireNoFiles } from '../storage.js';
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
    : `In ${isMounted ? 'the file that is mounted at ' : ''}${setup.configFile} of ${labelOf(server)}, set ${formatList(settings)}`;
  return {
    cause: `its zoo.cfg has dataDir=${data.folder}, which is on no volume, but the image writes myid to the volume ${prepared}`,
    fixes: [change, ...suggestStartUnlessRecreated([change], server)],
  };
}

export function formatPaths(paths: readonly string[]): string {
  const named = quoteLog(paths.slice(0, MAX_NAMED_ZNODES).join(', '));
  return paths.length > MAX_NAMED_ZNODES ? `${named} and ${paths.length - MAX_NAMED_ZNODES} more` : named;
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
  const script = [requireNoFiles('/copy/*'), cmd`cp -a ${source.path}/. /copy`].join('; ');
  const copy = cmd`docker run --rm --user 0 ${mounts} --entrypoint sh ${image} -c ${script}`;
  // Compose adds a prefix to the name of any other volume, and would mount an empty one.
  const recreate = inNewContainer(
    serviceOf(server)
      ? `add ${quoteForCompose(`${volume}:${mountPoint}`)} to its "volumes", and "${volume}: {external: true}" to the top-level "volumes"`
      : advice`recreate it with ${cmd`--volume ${volume}:${mountPoint}`} (an external volume in Compose)`,
  );
  return advice`Stop the container ${name}, run "${copy}", and ${recreate}`;
}

export const formatVolume = (name: string): string => (isAnonymousVolume(name) ? name.slice(0, 12) : name);
