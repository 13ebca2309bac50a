/** Checks the free space and the purging of the data folders. Pure. */
import { MIB } from '../../../runtime/bytes.js';
import { formatSize } from '../../../runtime/text/quantities.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable } from '../../../servers/access/index.js';
import { checkEachServer, combineFindings, fail, pass, ranked, unknownWithoutAccess, warn } from '../finding.js';
import type { ServerFacts } from '../server-facts.js';
import { suggestSetting } from '../suggest-change.js';
import { reportsFullDisk } from './log.js';

export const NO_DISKS = 'the disks of its data folders are unknown';

export function suggestFreeingSpace(server: ServerFacts): Suggestion {
  const ensemble = server.runtime?.ensemble;
  const enlarge = server.runsIn === 'pod' ? 'expand its PersistentVolumeClaim' : 'enlarge it, but do not prune volumes';
  const general = `Free up space on the disk that holds the data, or ${enlarge}.${adviseAutopurge(server)}`;
  if (ensemble !== undefined)
    return advice`${general} To remove old snapshots and logs: ${cmd`zkd cluster purge ${ensemble}`}`;
  const listRemovals = cmd`zkd cluster purge --dry-run`;
  return advice`${general} To remove old snapshots and logs safely, run the commands that this prints: ${listRemovals}`;
}

function adviseAutopurge(server: ServerFacts): string {
  const purges = isPurging(server);
  if (purges) return '';
  return ` Once the server works, turn on autopurge${purges === undefined ? ' if it is off' : ''}.`;
}

/** Returns undefined if the server's configuration is unknown. */
function isPurging({ settings, disks, files }: ServerFacts): boolean | undefined {
  // The configuration of a stopped container is copied with its files.
  const known = disks ? settings : ifAvailable(files?.copy)?.settings;
  // Since ZooKeeper 3.10, the interval can have a unit, as in `30m`.
  return known && Number.parseInt(known.get('autopurge.purgeInterval') ?? '', 10) > 0;
}

export const checkDisk = checkEachServer((server) => {
  const freeSpaceFix = suggestFreeingSpace(server);
  if (!server.hasCommitted && reportsFullDisk(server))
    return ranked(fail('its log says "No space left on device"', freeSpaceFix), { rank: 'symptom' });
  if (!server.disks) return unknownWithoutAccess(server, NO_DISKS);
  const space = server.disks.map(({ folder, usedBytes, freeBytes }) => {
    const percent = Math.round((100 * usedBytes) / (usedBytes + freeBytes));
    const message = `${folder} is ${percent} % full, ${formatSize(freeBytes)} are free`;
    if (freeBytes < 128 * MIB) return fail(message, freeSpaceFix);
    return percent > 80 ? warn(message, freeSpaceFix) : pass('the disk is at most 80 % full');
  });
  const purge = suggestSetting(server, 'autopurge.purgeInterval', 1, 'ZOO_AUTOPURGE_PURGEINTERVAL');
  return combineFindings([
    ...space,
    isPurging(server) ? pass('old files are purged') : warn('old snapshots and logs are never purged', purge),
  ]);
});
