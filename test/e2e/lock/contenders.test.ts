/** Several on one lock, each with a term while something goes wrong; two minutes of fifty are in test/soak. */
// @module-tag linux
import { expect, it } from 'vitest';
import { contend } from '../../support/stories/contention.js';
import { useEnsembles } from '../../support/story.js';

const ensembles = useEnsembles();

it('several that are killed and stopped, while the leader dies as well, hold the lock one at a time, and in order', async () => {
  const { cluster } = await ensembles.share(3);
  const blows = ['kill the holder', 'stop the holder', 'kill the leader'] as const;
  const { terms, handOversMs } = await contend({
    ensembles,
    cluster,
    tickMs: 500,
    contenders: 4,
    blows,
    toleranceMs: 5000,
  });
  expect(terms).toBeGreaterThanOrEqual(4);
  expect(handOversMs).toHaveLength(1);
});
