import { describe, expect, it } from 'vitest';
import { toHostLimits, readLimits } from '../../../src/engine/docker/limits.js';

describe('the limits of a container', () => {
  it.each([
    { Memory: 64, MemorySwap: 64, NanoCpus: 5e8 },
    { Memory: 64, MemorySwap: 96, MemoryReservation: 32, PidsLimit: 50, BlkioWeight: 300 },
    { Memory: 64, MemorySwap: -1, CpuShares: 512, CpuPeriod: 50_000, CpuQuota: 25_000, CpusetCpus: '0' },
    { MemoryReservation: 32 },
  ])('are written as they were read: %j', (host) => {
    expect(toHostLimits(readLimits({ CpusetMems: '', KernelMemory: 0, PidsLimit: null, ...host }))).toEqual(host);
  });

  it('yield to a new memory limit and number of CPUs, which the engine would reject in combination with them', () => {
    const old = readLimits({ Memory: 64, MemorySwap: 96, MemoryReservation: 48, CpuPeriod: 50_000, CpuQuota: 25_000 });
    expect(toHostLimits({ ...old, memoryBytes: 40, cpus: 1 })).toEqual({
      Memory: 40,
      MemorySwap: 72,
      MemoryReservation: 40,
      NanoCpus: 1e9,
    });
  });
});
