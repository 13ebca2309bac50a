/** The short version of test/soak/service-drill.test.ts, on fakes. */
import { mkdtemp } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { isSoak } from '../../../support/run/long-forms.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { ACTIONS, drillService } from '../../../support/scenarios/service-drill.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { createServiceWorld } from '../../../support/worlds/service-world.js';

useFakeHostPorts();
useQuickTime();
const fileOf = useFolder();

const SEEDS = isSoak ? Array.from({ length: 100 }, (_, index) => index + 1) : [1, 2, 3, 4, 5, 6, 11];

const performed = new Set<string>();

it.each(SEEDS)(
  'round %i of random commands and faults leaves the balancer with the intended replicas',
  async (seed) => {
    const round = await drillService(createServiceWorld(await mkdtemp(fileOf('round-'))), seed);
    for (const action of round.performed) performed.add(action);
  },
  60_000,
);

it('the rounds together perform every action', () => {
  expect([...ACTIONS, 'kill'].filter((action) => !performed.has(action))).toEqual([]);
});
