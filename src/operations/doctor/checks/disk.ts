/** Checks the free space and the purging of the data folders. Pure. */
import { formatSize } from '../../../runtime/text/quantities.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable } from '../../../servers/access/index.js';
import { snapshotsIn } from '../../../zookeeper/files/index.js';
import { checkEachServer, combineFindings, fail, pass, ranked, unknownWithoutAccess, warn } from '../finding.js';
import { setupOf } from '../members.js';
import { MIN_FREE_BYTES } from '../overrule-log.js';
import type { ServerFacts } from '../server-facts.js';
import { suggestSetting } from '../suggest-change.js';
import { hasLogged } from './log.js';

export const NO_DISKS = 'the disks of its data folders are unknown';

/** A purge keeps at least this many snapshots. */
const KEPT_SNAPSHOTS = 2;
/** Below this share of the used space, the server's files are not why a disk is full. */
const MIN_OWN_SHARE = 0.01;

export function suggestFreeingSpace(server: ServerFacts): Suggestion {
  const ensemble = server.runtime?.ensemble;
  const enlarge = server.runsIn === 'pod' ? 'expand its PersistentVolumeClaim' : 'enlarge it, but do not prune volumes';
  const general = `Free up space on the disk that holds the data, or ${enlarge}.${adviseAutopurge(server)}`;
  if (ensemble === undefined && isFilledByOthers(server)) return advice`${general} ${suggestFindingFiles(server)}`;
  if (ensemble !== undefined)
    return advice`${general} To remove old snapshots and logs: ${cmd`zkd cluster purge ${ensemble} --keep 3`}`;
  const listRemovals = cmd`zkd cluster purge --dry-run`;
  return advice`${general} To remove old snapshots and logs safely, run the commands that this prints: ${listRemovals}`;
}

/** Returns whether a purge could not help, because the server has no old snapshots, or its files take little space. */
function isFilledByOthers({ files, disks = [] }: ServerFacts): boolean {
  const listings = ifAvailable(files?.copy)?.location.folders.values();
  if (!listings) return false;
  const sizes = [...listings].flatMap((listing) => [...listing]);
  const ownBytes = sizes.reduce((sum, [, bytes]) => sum + bytes, 0);
  const fullest = disks.toSorted((a, b) => a.freeBytes - b.freeBytes)[0];
  const hasOldSnapshots = snapshotsIn(sizes.map(([name]) => name)).length > KEPT_SNAPSHOTS;
  return !hasOldSnapshots || ownBytes < MIN_OWN_SHARE * (fullest?.usedBytes ?? 0);
}

function suggestFindingFiles(server: ServerFacts): Suggestion {
  const { runtime } = server;
  const intro = 'Old snapshots and logs are not what fills it, so keep the files in version-2';
  if (!runtime?.container) return intro;
  const paths = String(cmd`${setupOf(server)?.dataFolders ?? []}`);
  const script = `df -h ${paths}; du -ah ${paths} | sort -h | tail`;
  const options = ['--volumes-from', `${runtime.name}:ro`, '--entrypoint', 'sh', runtime.container.image];
  // Another container would not see a tmpfs or the container's own layer.
  const isPrivate = server.disks?.some(({ device, mountPoint }) => device === 'tmpfs' || mountPoint === '/');
  const command = isPrivate
    ? cmd`docker exec --user 0 ${runtime.name} sh -c ${script}`
    : cmd`docker run --rm --user 0 ${options} -c ${script}`;
  return advice`${intro}. To see the largest files: ${command}`;
}

function adviseAutopurge(server: ServerFacts): string {
  const purges = isPurging(server);
  if (purges) return '';
  return ` Once the server works, run the doctor again, which shows how to turn on autopurge${purges === undefined ? ' if it is off' : ''}.`;
}

/** Returns undefined if the server's configuration is unknown. */
function isPurging(server: ServerFacts): boolean | undefined {
  const known = server.disks ? server.settings : setupOf(server)?.settings;
  // Since ZooKeeper 3.10, the interval can have a unit, as in `30m`.
  return known && Number.parseInt(known.get('autopurge.purgeInterval') ?? '', 10) > 0;
}

export const checkDisk = checkEachServer((server) => {
  const freeSpaceFix = suggestFreeingSpace(server);
  if (!server.hasCommitted && hasLogged(server, 'disk-full'))
    return ranked(fail('its log says "No space left on device"', freeSpaceFix), { rank: 'symptom' });
  if (!server.disks) return unknownWithoutAccess(server, NO_DISKS);
  const space = server.disks.map(({ folder, usedBytes, freeBytes }) => {
    const percent = Math.round((100 * usedBytes) / (usedBytes + freeBytes));
    const message = `${folder} is ${percent} % full, ${formatSize(freeBytes)} are free`;
    if (freeBytes < MIN_FREE_BYTES) return fail(message, freeSpaceFix);
    return percent > 80 ? warn(message, freeSpaceFix) : pass('the disk is at most 80 % full');
  });
  const purge = suggestSetting(server, 'autopurge.purgeInterval', 1);
  return combineFindings([
    ...space,
    isPurging(server) ? pass('old files are purged') : warn('old snapshots and logs are never purged', purge),
  ]);
});
