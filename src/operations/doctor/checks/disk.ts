/** Checks the free space and the purging of the data folders. Pure. */
import { MIB } from '../../../runtime/bytes.js';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import { formatSize } from '../../../runtime/text/quantities.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { checkEachServer, combineFindings, fail, pass, ranked, unknownWithoutAccess, warn } from '../finding.js';
import type { ServerFacts } from '../server-facts.js';
import { suggestSetting } from '../suggest-change.js';
import { reportsFullDisk } from './log.js';
import { findDataFolders } from './set-aside.js';

export const NO_DISKS = 'the disks of its data folders are unknown';

export function suggestFreeingSpace(server: ServerFacts): Suggestion {
  const { runsIn, runtime } = server;
  if (runsIn === 'pod') return 'Free up space on the volume that holds the data, or expand its PersistentVolumeClaim';
  const general = 'Free up space on the disk that holds the data';
  const manual = `${general}, or enlarge it. Do not prune volumes, or delete files in version-2`;
  if (runtime?.container && runtime.ensemble === undefined) {
    const paths = (findDataFolders(server) ?? ['/data', '/datalog']).map(asShellWord).join(' ');
    const script = `df -h ${paths}; du -ah ${paths} | sort -h | tail`;
    const options = ['--volumes-from', `${runtime.name}:ro`, '--entrypoint', 'sh', runtime.container.image];
    return advice`${manual}. To see what fills it: ${cmd`docker run --rm --user 0 ${options} -c ${script}`}`;
  }
  if (runtime?.ensemble === undefined) return manual;
  return advice`${general}. To remove old snapshots and logs: ${cmd`zkd cluster purge ${runtime.ensemble}`}`;
}

/** Since ZooKeeper 3.10, the interval can have a unit, as in `30m`. */
const isPurging = ({ settings }: ServerFacts): boolean =>
  Number.parseInt(settings.get('autopurge.purgeInterval') ?? '', 10) > 0;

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
