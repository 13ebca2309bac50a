/** Checks of disks, memory and file descriptors. Pure. */
import { NON_HEAP_MEMORY_BYTES } from '../../cluster/index.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Disk } from '../server-facts.js';
import {
  cure,
  eachServer,
  fail,
  figure,
  needsContainer,
  needsWord,
  pass,
  setting,
  setTo,
  together,
  warn,
} from '../finding.js';
import { reportsFullDisk, reportsFullHeap } from './log.js';
import { MIB } from '../../runtime/bytes.js';

export const disk = eachServer((server) => {
  const room = 'Make room on the disk of the data';
  if (!server.hasCommitted && reportsFullDisk(server)) return fail('its log says "No space left on device"', room);
  if (!server.disks) return needsContainer(server);
  const space = server.disks.map(({ folder, usedBytes, freeBytes }) => {
    const percent = Math.round((100 * usedBytes) / (usedBytes + freeBytes));
    const message = `${folder} is ${percent} % full, ${formatSize(freeBytes)} are free`;
    return freeBytes < 128 * MIB ? fail(message, room) : percent > 80 ? warn(message, room) : pass('at most 80 % full');
  });
  const purge = setTo(server, 'autopurge.purgeInterval', 1, 'ZOO_AUTOPURGE_PURGEINTERVAL');
  return together([
    ...space,
    setting(server, 'autopurge.purgeInterval')
      ? pass('old files are purged')
      : warn('old snapshots and logs are never purged', purge),
  ]);
});

export const persistence = eachServer((server, { cures }) => {
  const { cause, causeKind, disks, container } = server;
  if (cause !== undefined && causeKind === 'incomplete-files') return fail(cause, ...cures);
  if (!disks || !container) return needsContainer(server);
  const whereOf = ({ device, mountPoint }: Disk): string | undefined => {
    if (device === 'tmpfs') return 'in memory';
    if (mountPoint === '/') return 'in the container itself';
    return /^[0-9a-f]{64}$/.test(container.volumes[mountPoint] ?? '') ? 'on an anonymous volume' : undefined;
  };
  const lost = disks.filter(whereOf);
  if (lost.length === 0) return pass('the data outlives the container');
  const volumes = lost.map(({ folder }) => `--volume NAME:${folder}`).join(' ');
  return warn(
    `a new container loses data: ${lost.map((one) => `${one.folder} is ${whereOf(one)}`).join(', ')}`,
    container.labels['zkd.cluster']
      ? 'Restore a backup into an ensemble without --ephemeral'
      : `Copy the files to named volumes, and create the container with ${volumes}`,
  );
});

/** As in `-Xmx256m` and `os.memory.max=256MB`. */
function bytesOf(text = ''): number | undefined {
  const [, number, unit = ''] = /^(\d+)([kmg]?)b?$/i.exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
}

export const memory = eachServer((server) => {
  const { container, settings } = server;
  const [given, most, total = 0, free = 0] = ['heap', 'os.memory.max', 'os.memory.total', 'os.memory.free'].map((key) =>
    bytesOf(settings.get(key)),
  );
  const heap = given ?? most;
  const limit = container?.memoryBytes ?? 0;
  const [moreHeap, moreMemory] = [2 * (heap ?? 512 * MIB), Math.max(2 * limit, 1.5 * (heap ?? 0))].map((bytes) =>
    Math.ceil(bytes / MIB),
  );
  const largerHeap = cure(server, {
    flags: ['--heap', `${moreHeap}m`],
    variable: `ZK_SERVER_HEAP=${moreHeap}`,
    other: `Start Java with -Xmx${moreHeap}m`,
  });
  const largerLimit = cure(server, {
    flags: ['--memory', `${moreMemory}m`],
    other: `Create the container with --memory ${moreMemory}m, or with a smaller heap`,
  });
  if (container?.outOfMemory) return fail(`the engine has killed it at its limit of ${formatSize(limit)}`, largerLimit);
  if (reportsFullHeap(server))
    return (server.hasCommitted ? warn : fail)('its log has an OutOfMemoryError', largerHeap);
  if (most && total - free > 0.8 * most)
    return warn(`${formatSize(total - free)} of a heap of ${formatSize(most)} are in use`, largerHeap);
  if (!container || heap === undefined) return needsContainer(server);
  const message = `a heap of ${formatSize(heap)}, and ${limit === 0 ? 'no limit' : `a limit of ${formatSize(limit)}`}`;
  return limit > 0 && heap > 0.75 * limit && limit - heap < NON_HEAP_MEMORY_BYTES
    ? warn(`${message}: the engine may kill it`, largerLimit)
    : pass(message);
});

export const fileDescriptors = eachServer((server) => {
  const open = figure(server, 'open_file_descriptor_count');
  const limit = figure(server, 'max_file_descriptor_count');
  if (open === undefined || limit === undefined || open < 0 || limit <= 0) return needsWord(server, 'mntr');
  if (open < 0.8 * limit) return pass('less than 80 % are in use');
  const higher = Math.max(65_536, 4 * limit);
  const report = open >= 0.95 * limit ? fail : warn;
  return report(
    `${open} of ${limit} file descriptors are in use; at the limit the server can neither accept clients nor write snapshots`,
    cmd`zkd session ls`,
    server.container
      ? `Unless a client leaks connections, raise the limit of the container or its engine: --ulimit nofile=${higher}`
      : `Unless a client leaks connections, raise the limit: ulimit -n ${higher}, or LimitNOFILE=${higher} for systemd`,
  );
});
