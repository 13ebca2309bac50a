/** The short version of test/soak/killed-updates.test.ts, which kills each command at every step on fakes. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { deployForKills, UPDATES } from '../../../support/scenarios/killed-updates.js';
import { createServiceWorld } from '../../../support/worlds/service-world.js';

useFakeHostPorts();
useQuickTime();

const PAIRS = UPDATES.flatMap((killed) => UPDATES.map((next) => ({ killed, next })));

it.each(PAIRS)(
  'no request fails if a $next follows a killed $killed',
  async ({ killed, next }) => {
    const play = await deployForKills(createServiceWorld('/'));
    let killAfter = 1;
    while (await play(killed, killAfter, next)) killAfter += 1;
    expect(killAfter).toBeGreaterThan(2);
  },
  60_000,
);
