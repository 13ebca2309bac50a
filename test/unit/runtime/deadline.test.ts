import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { evaluateDeadline, msUntilNextAction, type DeadlineRules } from '../../../src/runtime/watchdog/deadline.js';
import { elapsedMs, currentTimestamp, type Timestamp } from '../../../src/runtime/timestamp.js';

const at = (monotonicMs: number, wallMs = monotonicMs): Timestamp => ({ monotonicMs, wallMs });
const RULES: DeadlineRules = { validMs: 100, graceMs: 30 };

describe('the time between two timestamps', () => {
  it.each([
    ['awake', at(0), at(50), 50],
    ['asleep for an hour: only the wall clock knows', at(0), at(50, 3_600_050), 3_600_050],
    ['with the wall clock set back', at(0), at(50, -3_600_000), 50],
  ])('is the larger difference of the two clocks: %s', (_, since, now, passed) => {
    expect(elapsedMs(since, now)).toBe(passed);
  });

  it('is the same in all processes of the machine', () => {
    const one = currentTimestamp();
    const other = currentTimestamp();
    expect(other.monotonicMs).toBeGreaterThanOrEqual(one.monotonicMs);
    expect(one.monotonicMs).toBeLessThanOrEqual(Number(process.hrtime.bigint()) / 1e6);
  });
});

describe('the action', () => {
  it.each([
    [0, 'run'],
    [69, 'run'],
    [70, 'end'],
    [99, 'end'],
    [100, 'kill'],
    [1e9, 'kill'],
  ])('%i ms after the check was sent is %s', (passedMs, action) => {
    expect(evaluateDeadline(RULES, at(1000), at(1000 + passedMs))).toBe(action);
  });

  it('goes straight to kill without a grace period', () => {
    const rules = { validMs: 100, graceMs: 0 };
    expect([99, 100].map((passedMs) => evaluateDeadline(rules, at(0), at(passedMs)))).toEqual(['run', 'kill']);
  });

  it('changes exactly at the time that msUntilNextAction returns', async () => {
    const duration = fc.nat(10_000);
    await fc.assert(
      fc.property(duration, duration, duration, (validMs, graceMs, passedMs) => {
        const rules = { validMs, graceMs: Math.min(graceMs, validMs) };
        const action = evaluateDeadline(rules, at(0), at(passedMs));
        const waitMs = msUntilNextAction(rules, at(0), at(passedMs));
        if (action === 'kill') expect(waitMs).toBe(0);
        else {
          expect(evaluateDeadline(rules, at(0), at(passedMs + waitMs))).not.toBe(action);
          expect(evaluateDeadline(rules, at(0), at(passedMs + waitMs - 1))).toBe(action);
        }
      }),
    );
  });
});
