import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  resolveMaxUnavailable,
  nextTargets,
  parseMaxUnavailable,
  type UpdateTarget,
} from '../../../../src/services/configuration/delivery/rolling.js';
import { failureOf } from '../../../support/failure-of.js';

type NamedUpdateTarget = { -readonly [K in keyof UpdateTarget]: UpdateTarget[K] } & { readonly name: string };
const target = (name: string, isHealthy = true, progress: UpdateTarget['progress'] = 'waiting'): NamedUpdateTarget => ({
  name,
  isHealthy,
  progress,
});
const names = (targets: readonly NamedUpdateTarget[]): string => targets.map(({ name }) => name).join(' ');

describe('a rolling delivery', () => {
  it('starts with the unhealthy containers', () => {
    const targets = [target('a'), target('b', false), target('c')];
    expect(names(nextTargets(targets, 1))).toBe('b');
    expect(names(nextTargets(targets, 2))).toBe('b a');
  });

  it('starts no more containers after a failure, whatever is in flight', () => {
    expect(nextTargets([target('a', true, 'failed'), target('b', true, 'in-flight'), target('c')], 3)).toEqual([]);
  });

  it('reaches every container, and never makes more unavailable than allowed', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.boolean(), { maxLength: 12 }),
        fc.integer({ min: 1, max: 5 }),
        fc.iterator(fc.nat(), { minLength: Infinity }),
        (healthy, limit, luck) => {
          const targets = healthy.map((isHealthy, index) => target(String(index), isHealthy));
          const underWay = (): NamedUpdateTarget[] => targets.filter(({ progress }) => progress === 'in-flight');
          for (let round = 0; round < targets.length; round += 1) {
            for (const next of nextTargets(targets, limit)) next.progress = 'in-flight';
            const down = targets.filter(
              ({ isHealthy, progress }) => progress === 'in-flight' || (progress === 'waiting' && !isHealthy),
            );
            // Containers that were already unhealthy do not count.
            expect(underWay().length).toBeLessThanOrEqual(limit);
            if (underWay().some(({ isHealthy }) => isHealthy)) expect(down.length).toBeLessThanOrEqual(limit);
            const ended = underWay()[(luck.next().value ?? 0) % underWay().length];
            if (ended) ended.progress = 'done';
          }
          expect(targets.every(({ progress }) => progress === 'done')).toBe(true);
        },
      ),
    );
  });

  it('accepts a number or a percentage of containers, and updates at least one', async () => {
    expect(resolveMaxUnavailable(parseMaxUnavailable('3'), 10)).toBe(3);
    expect([1, 3, 4, 10].map((total) => resolveMaxUnavailable(parseMaxUnavailable('25%'), total))).toEqual([
      1, 1, 1, 2,
    ]);
    for (const wrong of ['0', '-1', '0%', '101%', 'x', '%', '1.5'])
      expect((await failureOf(() => parseMaxUnavailable(wrong))).code).toBe('usage');
  });
});
