/** Checks that the data outlives a server's container, pod or reboot. Pure. */
import type { Disk, PodMount, PodState } from '../../../servers/access/index.js';
import { checkEachServer, fail, pass, unknown, unknownWithoutAccess, warn, type Finding } from '../finding.js';
import type { ServerFacts } from '../server-facts.js';
import { NO_DISKS } from './machine.js';

/** Where the common charts and operators mount the volume for the data. */
const USUAL_DATA_MOUNT =
  /^\/(?:bitnami\/zookeeper|var\/lib\/zookeeper|pulsar\/data|data)(?:\/data|\/log|-?log|\/dataLog)?$/;
const USE_CLAIM =
  'Take a backup, and put the data on a PersistentVolumeClaim: add volumeClaimTemplates, or enable persistence in the chart';

export const checkPersistence = checkEachServer((server, { statusFixes }) => {
  const { cause, causeKind, disks, runtime } = server;
  if (cause !== undefined && causeKind === 'incomplete-files') return fail(cause, ...statusFixes);
  if (runtime?.pod) return checkPodVolumes(server, runtime.pod);
  if (disks && server.runsIn === 'host') return checkHostDisks(disks);
  if (!disks || !runtime) return unknownWithoutAccess(server, NO_DISKS);
  const describeVolatileStorage = ({ device, mountPoint }: Disk): string | undefined => {
    if (device === 'tmpfs') return 'in memory';
    if (mountPoint === '/') return 'in the container itself';
    return runtime.anonymousVolumes.includes(mountPoint) ? 'on an anonymous volume' : undefined;
  };
  const volatileDisks = disks.filter(describeVolatileStorage);
  if (volatileDisks.length === 0) return pass('the data outlives the container');
  const volumes = volatileDisks.map(({ folder }) => `--volume NAME:${folder}`).join(' ');
  const locations = volatileDisks.map((disk) => `${disk.folder} is ${describeVolatileStorage(disk)}`);
  return warn(
    `recreating the container would lose data: ${locations.join(', ')}`,
    runtime.ensemble
      ? 'Restore a backup into an ensemble without --ephemeral'
      : `Copy the files to named volumes, and create the container with ${volumes}`,
  );
});

const isInside = (folder: string, parent: string): boolean => `${folder}/`.startsWith(`${parent}/`);

function checkPodVolumes(server: ServerFacts, { mounts, obstacle }: PodState): Finding {
  if (obstacle?.kind === 'missing') return unknown('its pod does not exist');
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
