import { describe, expect, it } from 'vitest';
import {
  expectStalledUpCreatesOneEnsemble,
  expectConcurrentUpsCreateOneEnsemble,
} from '../support/scenarios/killed-up.js';
import { useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();

describe('two concurrent ups with the same name', () => {
  it.each(Array.from({ length: 20 }, (_, index) => index + 1))(
    'create one ensemble, and each exits with 0 or 4 (round %d)',
    async () => {
      await expectConcurrentUpsCreateOneEnsemble(ensembles.name());
    },
  );

  it('create one ensemble if the first one stalls after any of its engine calls', async () => {
    const failures: string[] = [];
    let points = 0;
    for (let point = 1; ; point += 1) {
      const name = ensembles.name();
      try {
        if (!(await expectStalledUpCreatesOneEnsemble(name, ({ number }) => number === point))) break;
        points = point;
      } catch (error) {
        failures.push(`slow after call ${point}, ensemble ${name}: ${String(error)}`);
      }
    }
    expect(failures).toEqual([]);
    expect(points).toBeGreaterThan(25);
  });
});
