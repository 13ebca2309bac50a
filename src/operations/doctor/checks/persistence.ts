/** Checks that the data outlives a restart of each server, and its container or pod. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { Unavailable, type Disk, type PodMount, type PodState } from '../../../servers/access/index.js';
import { reportReplacedLogs } from '../causes/lost-logs.js';
import { suggestNamedVolumes } from '../definition/compose-steps.js';
import { serviceOf } from '../definition/config-source.js';
import { listFoldersToMove, listVolatileFolders, losesDataWithContainer } from '../storage.js';
import type { Facts } from '../facts.js';
import { checkEachServer, fail, pass, unknown, unknownWithoutAccess, warn, type Finding } from '../finding.js';
import { hasQuorumWithout, isAvailable } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { NO_DISKS } from './disk.js';
import { suggestResync } from './set-aside.js';

/** Where the common charts and operators mount the volume for the data. */
const USUAL_DATA_MOUNT =
  /^\/(?:bitnami\/zookeeper|var\/lib\/zookeeper|pulsar\/data|data)(?:\/data|\/log|-?log|\/dataLog)?$/;
const PLACES = {
  memory: 'in memory',
  container: 'in the container itself',
  'anonymous-volume': 'on an anonymous volume',
};
const USE_CLAIM =
  'Take a backup, and put the data on a PersistentVolumeClaim: add volumeClaimTemplates, or enable persistence in the chart';

export const checkPersistence = checkEachServer((server, facts) => {
  const { cause, causeKind, files } = server;
  if (cause !== undefined && causeKind === 'incomplete-files') return fail(cause, ...facts.statusFixes);
  if (files?.restartLoss !== undefined)
    return fail(`its data would not survive a restart: ${files.restartLoss}`, ...suggestSaving(server, facts));
  const replaced = reportReplacedLogs(server, facts);
  if (replaced) return replaced;
  const storage = checkStorage(server, facts);
  if (storage.status !== 'pass' || !(files?.copy instanceof Unavailable)) return storage;
  const { reason, fix } = files.copy;
  return unknown(`${storage.message}, but its files were not verified: ${reason}`, ...(fix === undefined ? [] : [fix]));
});

/** Suggests how to keep data that a server has only in memory. */
function suggestSaving(server: ServerFacts, facts: Facts): Suggestion[] {
  // A member can be rebuilt only from a quorum.
  if (facts.statusFixes.length > 0 && !facts.servers.some(isAvailable)) return [...facts.statusFixes];
  const cluster = server.runtime?.ensemble;
  const id = server.processFacts?.myId;
  if (cluster !== undefined && id !== undefined) return [cmd`zkd cluster up ${cluster} --rebuild ${id}`];
  const unsafe = facts.servers.filter((other) => !isAvailable(other) || other.files?.restartLoss !== undefined);
  const knowsAllVoters = facts.servers.filter(({ isVoter }) => isVoter).length >= facts.voters;
  if (knowsAllVoters && hasQuorumWithout(unsafe, facts)) return suggestResync(server, facts);
  if (!isAvailable(server))
    return ['Do not restart this server. Bring the other members back, so that it can pass its data on'];
  return [advice`Do not restart any server before you have saved the znodes: ${cmd`zkd znode export / znodes.jsonl`}`];
}

function checkStorage(server: ServerFacts, facts: Facts): Finding {
  const { disks, runtime } = server;
  if (runtime?.pod) return checkPodVolumes(server, runtime.pod);
  if (disks && server.runsIn === 'host') return checkHostDisks(disks);
  if (!disks || !runtime) return unknownWithoutAccess(server, NO_DISKS);
  const locations = listVolatileFolders(server).map(({ folder, place }) => `${folder} is ${PLACES[place]}`);
  if (locations.length === 0) return pass('the data outlives the container');
  const action = serviceOf(server) && !losesDataWithContainer(server) ? '"compose down"' : 'recreating the container';
  return warn(`${action} would lose data: ${locations.join(', ')}`, ...suggestVolumes(server, facts));
}

function suggestVolumes(server: ServerFacts, { servers }: Facts): Suggestion[] {
  if (server.runtime?.ensemble) return ['Restore a backup into an ensemble without --ephemeral'];
  // The steps stop a server, so they are shown for one at a time.
  const [first, ...others] = serviceOf(server) ? servers.flatMap((member) => suggestNamedVolumes(member) ?? []) : [];
  if (first && others.length > 0)
    return [advice`Start only while all members serve. ${first}`, 'Then run the doctor again for the next server'];
  const volumes = listFoldersToMove(server).flatMap(({ target }) => ['--volume', `NAME:${target}`]);
  return [
    first ??
      advice`Copy the files to named volumes, including those of any application in the container, and create the container with ${cmd`${volumes}`}`,
  ];
}

const isInside = (folder: string, parent: string): boolean => `${folder}/`.startsWith(`${parent}/`);

function checkPodVolumes(server: ServerFacts, { mounts, obstacle }: PodState): Finding {
  if (obstacle && ['missing', 'excluded', 'held-back'].includes(obstacle.kind))
    return unknown('its pod does not exist');
  const innermostFirst = mounts.toSorted((a, b) => b.path.length - a.path.length);
  // The mount point differs from the folder's own path if that is relative, or has a symbolic link.
  const findMount = ({ folder, mountPoint }: Disk): PodMount | undefined =>
    innermostFirst.find(({ path }) => isInside(folder, path)) ?? mounts.find(({ path }) => path === mountPoint);
  // Without the process, the data folders are unknown. The specification can then show a risk, but not rule one out.
  const folders = server.disks
    ? server.disks.map((disk) => ({ path: disk.folder, storage: findMount(disk)?.storage }))
    : mounts.filter(({ path }) => USUAL_DATA_MOUNT.test(path));
  const locations = folders
    .filter(({ storage }) => storage !== 'persistent')
    .map(({ path, storage }) => `${path} is on ${storage ? `an ${storage}` : 'no'} volume`);
  if (locations.length > 0) return warn(`deleting the pod would lose data: ${locations.join(', ')}`, USE_CLAIM);
  if (server.disks) return pass('the data outlives the pod');
  if (mounts.some(({ storage }) => storage === 'persistent')) return unknownWithoutAccess(server, NO_DISKS);
  return warn('deleting the pod would lose data: it has no persistent volume', USE_CLAIM);
}

function checkHostDisks(disks: readonly Disk[]): Finding {
  const locations = disks.flatMap(({ folder, device }) => {
    if (device === 'tmpfs') return [`${folder} is in memory`];
    if (device === 'overlay') return [`${folder} is in a container's own file system`];
    return isInside(folder, '/tmp') ? [`${folder} is a temporary folder`] : [];
  });
  if (locations.length === 0) return pass('the data is on a disk');
  const fix = 'Stop the server, move its files to a permanent disk, and set dataDir and dataLogDir in zoo.cfg';
  return warn(`the data may not survive a restart: ${locations.join(', ')}`, fix);
}
