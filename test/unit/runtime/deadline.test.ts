import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { evaluateDeadline, msUntilNextAction, type DeadlineRules } from '../../../src/runtime/watchdog/deadline.js';
import { elapsedMs, currentTimestamp, type Timestamp } from '../../../src/runtime/timestamp.js';

const at = (monotonicMs: number, wallMs = monotonicMs): Timestamp => ({ monotonicMs, wallMs });
const RULES: DeadlineRules = { validMs: 100, graceMs: 30 };

describe('what has passed between two moments', () => {
  it.each([
    ['awake', at(0), at(50), 50],
    ['asleep for an hour: only the wall clock knows', at(0), at(50, 3_600_050), 3_600_050],
    ['with the wall clock set back', at(0), at(50, -3_600_000), 50],
  ])('is what the clock says that says more: %s', (_, since, now, passed) => {
    expect(elapsedMs(since, now)).toBe(passed);
  });

  it('is measured by this process as by any other of the machine', () => {
    const one = currentTimestamp();
    const other = currentTimestamp();
    expect(other.monotonicMs).toBeGreaterThanOrEqual(one.monotonicMs);
    expect(one.monotonicMs).toBeLessThanOrEqual(Number(process.hrtime.bigint()) / 1e6);
  });
});

describe('the verdict', () => {
  it.each([
    [0, 'run'],
    [69, 'run'],
    [70, 'end'],
    [99, 'end'],
    [100, 'kill'],
    [1e9, 'kill'],
  ])('%i ms after the proof was sent is %s', (passedMs, verdict) => {
    expect(evaluateDeadline(RULES, at(1000), at(1000 + passedMs))).toBe(verdict);
  });

  it('without a grace is the end at once', () => {
    const rules = { validMs: 100, graceMs: 0 };
    expect([99, 100].map((passedMs) => evaluateDeadline(rules, at(0), at(passedMs)))).toEqual(['run', 'kill']);
  });

  it('is another one exactly when it is looked for again, and no sooner', () => {
    const duration = fc.nat(10_000);
    fc.assert(
      fc.property(duration, duration, duration, (validMs, graceMs, passedMs) => {
        const rules = { validMs, graceMs: Math.min(graceMs, validMs) };
        const verdict = evaluateDeadline(rules, at(0), at(passedMs));
        const lookMs = msUntilNextAction(rules, at(0), at(passedMs));
        if (verdict === 'kill') expect(lookMs).toBe(0);
        else {
          expect(evaluateDeadline(rules, at(0), at(passedMs + lookMs))).not.toBe(verdict);
          expect(evaluateDeadline(rules, at(0), at(passedMs + lookMs - 1))).toBe(verdict);
        }
      }),
    );
  });
});
