/** What the first line of the conclusion says about the checks that could not run. */
import { describe, expect, it } from 'vitest';
import { createReport, type Facts } from '../../../../src/operations/doctor/index.js';
import { factsWith, NO_METRICS, TREE } from '../../../support/doctor-facts.js';

const countUnknown = (facts: Facts): number =>
  createReport(facts).checks.filter(({ status }) => status === 'unknown').length;
const summaryOf = (facts: Facts): string => createReport(facts).conclusion.summary;

describe('the first line of a healthy ensemble', () => {
  it('leaves out the two checks that only need --deep', () => {
    const facts = factsWith({}, { tree: undefined });
    const unknown = createReport(facts).checks.filter(({ status }) => status === 'unknown');
    expect(unknown.map(({ id }) => id)).toEqual(['tree-size', 'large-znodes', 'counters']);
    expect(summaryOf(facts)).toContain('1 check could not run');
  });

  it('counts every other check that could not run', () => {
    const facts = factsWith(NO_METRICS, { tree: undefined });
    expect(summaryOf(facts)).toContain(`${countUnknown(facts) - 2} checks could not run`);
  });

  it.each<[string, Partial<Facts>]>([
    ['has failed', { tree: undefined, isTreeUnreadable: true }],
    ['was limited by ACLs', { tree: { ...TREE, isComplete: false } }],
  ])('counts those two if --deep %s', (_, more) => {
    const facts = factsWith({}, more);
    expect(countUnknown(facts)).toBeGreaterThanOrEqual(2);
    expect(summaryOf(facts)).toContain(`${countUnknown(facts)} checks could not run`);
  });
});
