/** Checks of disks, memory and file descriptors. Pure. */
import { NON_HEAP_MEMORY_BYTES } from '../../cluster/index.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Disk } from '../server-facts.js';
import {
  suggestChange,
  checkEachServer,
  fail,
  metricOf,
  unknownWithoutContainer,
  unknownWithoutWord,
  pass,
  numericSetting,
  suggestSetting,
  combineFindings,
  warn,
} from '../finding.js';
import { reportsFullDisk, reportsFullHeap } from './log.js';
import { MIB } from '../../runtime/bytes.js';

export const checkDisk = checkEachServer((server) => {
  const freeSpaceFix = 'Make room on the disk of the data';
  if (!server.hasCommitted && reportsFullDisk(server))
    return fail('its log says "No space left on device"', freeSpaceFix);
  if (!server.disks) return unknownWithoutContainer(server);
  const space = server.disks.map(({ folder, usedBytes, freeBytes }) => {
    const percent = Math.round((100 * usedBytes) / (usedBytes + freeBytes));
    const message = `${folder} is ${percent} % full, ${formatSize(freeBytes)} are free`;
    return freeBytes < 128 * MIB
      ? fail(message, freeSpaceFix)
      : percent > 80
        ? warn(message, freeSpaceFix)
        : pass('at most 80 % full');
  });
  const purge = suggestSetting(server, 'autopurge.purgeInterval', 1, 'ZOO_AUTOPURGE_PURGEINTERVAL');
  return combineFindings([
    ...space,
    numericSetting(server, 'autopurge.purgeInterval')
      ? pass('old files are purged')
      : warn('old snapshots and logs are never purged', purge),
  ]);
});

export const checkPersistence = checkEachServer((server, { cures }) => {
  const { cause, causeKind, disks, container } = server;
  if (cause !== undefined && causeKind === 'incomplete-files') return fail(cause, ...cures);
  if (!disks || !container) return unknownWithoutContainer(server);
  const describeVolatileStorage = ({ device, mountPoint }: Disk): string | undefined => {
    if (device === 'tmpfs') return 'in memory';
    if (mountPoint === '/') return 'in the container itself';
    return /^[0-9a-f]{64}$/.test(container.volumes[mountPoint] ?? '') ? 'on an anonymous volume' : undefined;
  };
  const volatileDisks = disks.filter(describeVolatileStorage);
  if (volatileDisks.length === 0) return pass('the data outlives the container');
  const volumes = volatileDisks.map(({ folder }) => `--volume NAME:${folder}`).join(' ');
  return warn(
    `a new container loses data: ${volatileDisks.map((one) => `${one.folder} is ${describeVolatileStorage(one)}`).join(', ')}`,
    container.labels['zkd.cluster']
      ? 'Restore a backup into an ensemble without --ephemeral'
      : `Copy the files to named volumes, and create the container with ${volumes}`,
  );
});

/** As in `-Xmx256m` and `os.memory.max=256MB`. */
function parseBytes(text = ''): number | undefined {
  const [, number, unit = ''] = /^(\d+)([kmg]?)b?$/i.exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
}

export const checkMemory = checkEachServer((server) => {
  const { container, settings } = server;
  const [given, most, total = 0, free = 0] = ['heap', 'os.memory.max', 'os.memory.total', 'os.memory.free'].map((key) =>
    parseBytes(settings.get(key)),
  );
  const heap = given ?? most;
  const limit = container?.memoryBytes ?? 0;
  const [moreHeap, moreMemory] = [2 * (heap ?? 512 * MIB), Math.max(2 * limit, 1.5 * (heap ?? 0))].map((bytes) =>
    Math.ceil(bytes / MIB),
  );
  const largerHeap = suggestChange(server, {
    flags: ['--heap', `${moreHeap}m`],
    variable: `ZK_SERVER_HEAP=${moreHeap}`,
    other: `Start Java with -Xmx${moreHeap}m`,
  });
  const largerLimit = suggestChange(server, {
    flags: ['--memory', `${moreMemory}m`],
    other: `Create the container with --memory ${moreMemory}m, or with a smaller heap`,
  });
  if (container?.outOfMemory) return fail(`the engine has killed it at its limit of ${formatSize(limit)}`, largerLimit);
  if (reportsFullHeap(server))
    return (server.hasCommitted ? warn : fail)('its log has an OutOfMemoryError', largerHeap);
  if (most && total - free > 0.8 * most)
    return warn(`${formatSize(total - free)} of a heap of ${formatSize(most)} are in use`, largerHeap);
  if (!container || heap === undefined) return unknownWithoutContainer(server);
  const message = `a heap of ${formatSize(heap)}, and ${limit === 0 ? 'no limit' : `a limit of ${formatSize(limit)}`}`;
  return limit > 0 && heap > 0.75 * limit && limit - heap < NON_HEAP_MEMORY_BYTES
    ? warn(`${message}: the engine may kill it`, largerLimit)
    : pass(message);
});

export const checkFileDescriptors = checkEachServer((server) => {
  const open = metricOf(server, 'open_file_descriptor_count');
  const limit = metricOf(server, 'max_file_descriptor_count');
  if (open === undefined || limit === undefined || open < 0 || limit <= 0) return unknownWithoutWord(server, 'mntr');
  if (open < 0.8 * limit) return pass('less than 80 % are in use');
  const higherLimit = Math.max(65_536, 4 * limit);
  const report = open >= 0.95 * limit ? fail : warn;
  return report(
    `${open} of ${limit} file descriptors are in use; at the limit the server can neither accept clients nor write snapshots`,
    cmd`zkd session ls`,
    server.container
      ? `Unless a client leaks connections, raise the limit of the container or its engine: --ulimit nofile=${higherLimit}`
      : `Unless a client leaks connections, raise the limit: ulimit -n ${higherLimit}, or LimitNOFILE=${higherLimit} for systemd`,
  );
});
