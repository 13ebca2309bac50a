/** Checks disks, memory and file descriptors. Pure. */
import { NON_HEAP_MEMORY_BYTES } from '../../runtime/java-memory.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { Disk } from '../../server-access/index.js';
import type { ServerFacts } from '../server-facts.js';
import {
  suggestChange,
  checkEachServer,
  fail,
  metricOf,
  unknownWithoutAccess,
  unknownWithoutWord,
  pass,
  numericSetting,
  suggestSetting,
  combineFindings,
  warn,
} from '../finding.js';
import { reportsFullDisk, reportsFullHeap } from './log.js';
import { MIB } from '../../runtime/bytes.js';

const NO_DISKS = 'the disks of its data folders are unknown';

export const checkDisk = checkEachServer((server) => {
  const freeSpaceFix = 'Free up space on the disk that holds the data';
  if (!server.hasCommitted && reportsFullDisk(server))
    return fail('its log says "No space left on device"', freeSpaceFix);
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
    numericSetting(server, 'autopurge.purgeInterval')
      ? pass('old files are purged')
      : warn('old snapshots and logs are never purged', purge),
  ]);
});

export const checkPersistence = checkEachServer((server, { statusFixes }) => {
  const { cause, causeKind, disks, runtime } = server;
  if (cause !== undefined && causeKind === 'incomplete-files') return fail(cause, ...statusFixes);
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

/** Parses a size as it appears in `-Xmx256m` or `os.memory.max=256MB`. */
function parseBytes(text = ''): number | undefined {
  const [, digits, unit = ''] = /^(\d+)([kmg]?)b?$/i.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const exponent = ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
  return Number(digits) * 1024 ** exponent;
}

function suggestLargerHeap(server: ServerFacts, heapBytes = 512 * MIB): Suggestion {
  const mib = Math.ceil((2 * heapBytes) / MIB);
  return suggestChange(server, {
    flags: ['--heap', `${mib}m`],
    variable: `ZK_SERVER_HEAP=${mib}`,
    general: `Start Java with -Xmx${mib}m`,
  });
}

function suggestLargerLimit(server: ServerFacts, limitBytes: number, heapBytes = 0): Suggestion {
  const mib = Math.ceil(Math.max(2 * limitBytes, 1.5 * heapBytes) / MIB);
  return suggestChange(server, {
    flags: ['--memory', `${mib}m`],
    general: `Create the container with --memory ${mib}m, or with a smaller heap`,
  });
}

export const checkMemory = checkEachServer((server) => {
  const { runtime, settings } = server;
  const maxHeap = parseBytes(settings.get('os.memory.max'));
  const heap = parseBytes(settings.get('heap')) ?? maxHeap;
  const allocatedHeap = parseBytes(settings.get('os.memory.total')) ?? 0;
  const usedHeap = allocatedHeap - (parseBytes(settings.get('os.memory.free')) ?? 0);
  const limit = runtime?.memoryLimitBytes ?? 0;
  const largerHeap = suggestLargerHeap(server, heap);
  const largerLimit = suggestLargerLimit(server, limit, heap);
  if (runtime?.isOutOfMemory)
    return fail(`the engine killed it at its memory limit of ${formatSize(limit)}`, largerLimit);
  if (reportsFullHeap(server)) {
    const report = server.hasCommitted ? warn : fail;
    return report('its log shows an OutOfMemoryError', largerHeap);
  }
  if (maxHeap && usedHeap > 0.8 * maxHeap)
    return warn(`${formatSize(usedHeap)} of a heap of ${formatSize(maxHeap)} are in use`, largerHeap);
  if (!runtime || heap === undefined) return unknownWithoutAccess(server, 'the size of its heap is unknown');
  const limitText = limit === 0 ? 'no memory limit' : `a memory limit of ${formatSize(limit)}`;
  const message = `it has a heap of ${formatSize(heap)} and ${limitText}`;
  const isLimitTight = limit > 0 && heap > 0.75 * limit && limit - heap < NON_HEAP_MEMORY_BYTES;
  return isLimitTight ? warn(`${message}: the engine may kill it`, largerLimit) : pass(message);
});

export const checkFileDescriptors = checkEachServer((server) => {
  const open = metricOf(server, 'open_file_descriptor_count');
  const limit = metricOf(server, 'max_file_descriptor_count');
  if (open === undefined || limit === undefined || open < 0 || limit <= 0) return unknownWithoutWord(server, 'mntr');
  if (open < 0.8 * limit) return pass('less than 80 % of the file descriptors are in use');
  const higherLimit = Math.max(65_536, 4 * limit);
  const report = open >= 0.95 * limit ? fail : warn;
  return report(
    `${open} of ${limit} file descriptors are in use; at the limit the server can neither accept clients nor write snapshots`,
    cmd`zkd session ls`,
    server.runtime
      ? `Unless a client leaks connections, raise the limit of the container or its engine: --ulimit nofile=${higherLimit}`
      : `Unless a client leaks connections, raise the limit: ulimit -n ${higherLimit}, or LimitNOFILE=${higherLimit} for systemd`,
  );
});
