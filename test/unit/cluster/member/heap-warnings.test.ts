import { expect, it } from 'vitest';
import { findHeapWarnings } from '../../../../src/cluster/member/container-spec.js';
import { MIB } from '../../../../src/runtime/bytes.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

it.each(['MaxRAMPercentage=75', 'MinRAMPercentage=50', 'MaxRAMFraction=2', 'MaxRAM=2g', 'InitialRAMPercentage=50'])(
  'a new ensemble warns once that zkd overrides -XX:%s',
  async (option) => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1, javaOptions: `-XX:+UseG1GC -XX:${option}` } });
    const warnings = world.progressLines.filter((line) => line.includes('--heap'));
    expect(warnings).toEqual([expect.stringContaining(`-XX:${option.split('=')[0]} `)]);
  },
);

it.each([
  ['-Xmx512m -Xms128m -XX:MaxHeapSize=512m -XX:MaxDirectMemorySize=1g', 256],
  ['-XX:InitialRAMPercentage=50', 2048],
  ['-XX:InitialRAMPercentage=50 -Xmx512m', 256],
])('%s takes effect with a heap of %i MiB, and gets no warning', (options, heapMib) => {
  expect(findHeapWarnings(options, heapMib * MIB)).toEqual([]);
});
