import { describe, expect, it } from 'vitest';
import { expectUpCompletes, killUp } from '../support/scenarios/killed-up.js';
import { useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();

describe('up after an up that was killed', () => {
  it('creates one complete ensemble, whichever engine call the first was killed after', async () => {
    const failures: string[] = [];
    let points = 0;
    for (let point = 1; ; point += 1) {
      const name = ensembles.name();
      const call = await killUp(name, ({ number }) => number === point);
      points = point - 1;
      try {
        await expectUpCompletes(name);
      } catch (error) {
        failures.push(`killed after call ${point} (${call?.what ?? 'none'}), ensemble ${name}: ${String(error)}`);
      }
      if (!call) break;
    }
    expect(failures).toEqual([]);
    // Even the shortest run makes more calls than this, so a lower count means that the kills did not work.
    expect(points).toBeGreaterThan(25);
  });
});
