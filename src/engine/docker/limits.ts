/** Converts the resource limits of a container between zkd's types and a Docker engine's JSON. Pure. */
import type { ContainerSpec, ResourceTuning } from '../containers.js';

type Limits = Pick<ContainerSpec, 'memoryBytes' | 'cpus' | 'pidsLimit' | 'tuning'>;

/** The fields of `HostConfig` that are copied as they are. */
const FIELDS = {
  cpuShares: 'CpuShares',
  cpuPeriod: 'CpuPeriod',
  cpuQuota: 'CpuQuota',
  cpuRealtimePeriod: 'CpuRealtimePeriod',
  cpuRealtimeRuntime: 'CpuRealtimeRuntime',
  cpusetCpus: 'CpusetCpus',
  cpusetMems: 'CpusetMems',
  blkioWeight: 'BlkioWeight',
  kernelMemoryBytes: 'KernelMemory',
  memoryReservationBytes: 'MemoryReservation',
} as const satisfies Record<Exclude<keyof ResourceTuning, 'swapBytes'>, string>;

/** The resource limits in `HostConfig`. A limit that is not set is absent, null, 0 or empty. */
export type HostLimits = Readonly<
  Partial<Record<'Memory' | 'MemorySwap' | 'NanoCpus' | 'PidsLimit', number | null | undefined>> &
    Partial<Record<(typeof FIELDS)[keyof typeof FIELDS], number | string | null | undefined>>
>;

const UNLIMITED = -1;

/** Returns the limits as fields of `HostConfig`. `memoryBytes` and `cpus` take precedence over `tuning`. */
export function toHostLimits({ memoryBytes, cpus, pidsLimit, tuning = {} }: Limits): HostLimits {
  // No swap by default: a ZooKeeper server whose heap is swapped out misses its heartbeats.
  const { swapBytes = 0, memoryReservationBytes: reservation } = tuning;
  const copied = Object.entries(FIELDS).map(([key, field]) => [field, tuning[key as keyof typeof FIELDS]]);
  return {
    ...(Object.fromEntries(copied) as HostLimits),
    PidsLimit: pidsLimit,
    ...(memoryBytes !== undefined && {
      Memory: memoryBytes,
      MemorySwap: swapBytes === UNLIMITED ? UNLIMITED : memoryBytes + swapBytes,
      MemoryReservation: reservation && Math.min(reservation, memoryBytes),
    }),
    ...(cpus !== undefined && { NanoCpus: Math.round(cpus * 1e9), CpuPeriod: undefined, CpuQuota: undefined }),
  };
}

export function readLimits(host: HostLimits): Limits {
  const { Memory: memoryBytes, MemorySwap: memoryWithSwap, NanoCpus: nanoCpus, PidsLimit: pidsLimit } = host;
  const tuningEntries = Object.entries(FIELDS).flatMap(([key, field]) => (host[field] ? [[key, host[field]]] : []));
  if (memoryBytes && memoryWithSwap && memoryWithSwap !== memoryBytes)
    tuningEntries.push(['swapBytes', memoryWithSwap === UNLIMITED ? UNLIMITED : memoryWithSwap - memoryBytes]);
  return {
    ...(memoryBytes ? { memoryBytes } : {}),
    ...(nanoCpus ? { cpus: nanoCpus / 1e9 } : {}),
    ...(pidsLimit ? { pidsLimit } : {}),
    ...(tuningEntries.length > 0 && { tuning: Object.fromEntries(tuningEntries) as ResourceTuning }),
  };
}
