import { expect, it } from 'vitest';
import { contend, type ContentionFault } from '../support/scenarios/contention.js';
import { IMAGE, up, useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();
/** The allowance on each time limit for the start of many processes. */
const TOLERANCE_MS = 5000;

/** Faults that leave the ensemble alone. Only then is the time of a hand-over guaranteed. */
const HOLDER_FAULTS: readonly ContentionFault[] = ['kill the holder', 'stop the holder', 'kill the holder'];
const MIXED_FAULTS: readonly ContentionFault[] = [
  'kill the leader',
  'kill the holder',
  'stop the holder',
  'cut a follower off',
  'kill the holder',
];

/**
 * Yields the quiet faults first, because a kill right after an election says nothing about hand-over times. Then it
 * repeats all faults for this many minutes.
 */
function* faultsFor(minutes: number): Generator<ContentionFault> {
  yield* HOLDER_FAULTS;
  const endsAt = Date.now() + minutes * 60_000;
  while (Date.now() < endsAt)
    yield* ['change the session time', 'stop the holder', 'cut a follower off', 'kill the holder', 'kill the leader'];
}

it('twelve contenders hold the lock one at a time for ten minutes, through changed timeouts, partitions and stopped holders', async () => {
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, '--client-port', 'auto');
  const result = await contend({
    ensembles,
    cluster,
    tickMs: 2000,
    contenders: 12,
    faults: faultsFor(10),
    usesProxies: true,
    pauseMs: 2000,
    toleranceMs: TOLERANCE_MS,
  });
  process.stdout.write(`${JSON.stringify(result)}\n`);
  expect(result.terms).toBeGreaterThan(100);
});

it('fifty contenders that are killed and stopped for two minutes hold the lock one at a time, and in order', async () => {
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, '--client-port', 'auto');
  const faults = [...HOLDER_FAULTS, ...HOLDER_FAULTS, ...MIXED_FAULTS, ...MIXED_FAULTS];
  const result = await contend({
    ensembles,
    cluster,
    tickMs: 2000,
    contenders: 50,
    faults,
    pauseMs: 4000,
    toleranceMs: TOLERANCE_MS,
  });
  process.stdout.write(`${JSON.stringify(result)}\n`);
  expect(result.terms).toBeGreaterThan(50);
});
