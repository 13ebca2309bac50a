import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { evaluateDeadline } from '../../../../src/runtime/watchdog/deadline.js';
import type { Timestamp } from '../../../../src/runtime/timestamp.js';
import { computeHoldRules, applyNewTiming } from '../../../../src/services/recipes/hold/hold-rules.js';
import { failureOf } from '../../../support/failure-of.js';

const rules = (sessionMs: number, graceMs?: number, tickMs: number | null = 2000, hasObservers = false) =>
  computeHoldRules({ sessionMs, tickMs, hasObservers, graceMs, connectedAt: at(0) });
const at = (ms: number): Timestamp => ({ monotonicMs: ms, wallMs: ms });

describe('the validity of a proof', () => {
  it.each([
    // T, tick: h = min(T/6, 1 s); T - (tick/2 + h + 0.5 s)
    [30_000, 2000, { proofIntervalMs: 1000, renewMs: 2000, validMs: 27_500 }],
    [6000, 2000, { proofIntervalMs: 1000, validMs: 3500 }],
    [4200, 300, { proofIntervalMs: 700, validMs: 2850 }],
    [4200, null, { proofIntervalMs: 700, renewMs: 1750, validMs: 1950 }],
  ])('is computed for a session of %i ms with ticks of %j ms', (sessionMs, tickMs, expected) => {
    expect(rules(sessionMs, undefined, tickMs)).toMatchObject(expected);
  });

  it('is half a tick shorter if observers may report through a follower', () => {
    expect(rules(30_000, undefined, 2000, true)).toMatchObject({ renewMs: 3000, validMs: 26_500 });
  });

  it('is never longer with an unknown tick than with the longest possible one', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 6000, max: 60_000 }),
        fc.double({ min: 0.1, max: 0.5, noNaN: true }),
        (sessionMs, share) => {
          expect(rules(sessionMs, undefined, null).validMs).toBeLessThanOrEqual(
            rules(sessionMs, undefined, sessionMs * share).validMs,
          );
        },
      ),
    );
  });

  it('leaves time for another proof and for the grace period before another contender can get the lock', async () => {
    const requests = fc.record({
      sessionMs: fc.integer({ min: 1, max: 120_000 }),
      tickMs: fc.option(fc.integer({ min: 1, max: 20_000 })),
      hasObservers: fc.boolean(),
      graceMs: fc.option(fc.nat(60_000), { nil: undefined }),
      connectedAt: fc.constant(at(0)),
    });
    await fc.assert(
      fc.property(requests, (request) => {
        let found;
        try {
          found = computeHoldRules(request);
        } catch (error) {
          expect(error).toMatchObject({ code: 'usage' });
          return;
        }
        const { validMs, graceMs, proofIntervalMs, suspendAfterMs } = found;
        expect(graceMs).toBe(request.graceMs ?? graceMs);
        expect(graceMs).toBeLessThanOrEqual(request.sessionMs / 3);
        expect(graceMs).toBeGreaterThanOrEqual(0);
        expect(validMs - graceMs).toBeGreaterThanOrEqual(2 * proofIntervalMs - 1e-9);
        expect(validMs + (request.tickMs ?? 0) / 2).toBeLessThan(request.sessionMs);
        // The warning comes after a proof was missed, and before the grace period.
        expect(suspendAfterMs).toBeGreaterThan(proofIntervalMs);
        expect(suspendAfterMs).toBeLessThan(validMs - graceMs);
      }),
    );
  });
});

describe('after a reconnect with a shorter session timeout, the lock', () => {
  const renewed = (provenAt: number, connectedAt: number, sessionMs = 10_000) =>
    applyNewTiming({ rules: rules(30_000), proof: at(provenAt) }, { sessionMs, connectedAt: at(connectedAt) });

  it('uses the new timeout for all rules', () => {
    expect(renewed(0, 0).rules).toEqual(rules(10_000));
    expect(renewed(0, 0, 4000).rules).toEqual(rules(4000));
  });

  it.each([
    ['from the connection request', 0, 12_000, 12_000 + 7500],
    ['from a proof that was sent since', 12_500, 12_000, 12_500 + 7500],
    ['no longer than before', 0, 25_000, 27_500],
  ])('is valid %s', (_, provenAt, connectedAt, endsAt) => {
    const { rules: now, proof } = renewed(provenAt, connectedAt);
    expect(proof.monotonicMs + now.validMs).toBe(endsAt);
  });

  it('is lost if the session has become too short for a proof', () => {
    const { rules: now, proof } = renewed(0, 1000, 1500);
    expect(now.graceMs).toBe(0);
    expect(evaluateDeadline(now, proof, at(1000))).toBe('kill');
  });
});

describe('the grace period', () => {
  it('is five seconds, or a third of a short session', () => {
    expect([rules(30_000).graceMs, rules(12_000).graceMs]).toEqual([5000, 4000]);
  });

  it('is the requested one, up to a third of the session timeout', () => {
    expect([rules(30_000, 0).graceMs, rules(30_000, 10_000).graceMs]).toEqual([0, 10_000]);
  });

  it('is rejected above that, with valid values as suggestions', async () => {
    const error = await failureOf(() => rules(20_000, 7000));
    expect(error).toMatchObject({ code: 'usage', details: { graceMs: 7000, mostMs: 6666 } });
    expect(error.message).toBe('The session timeout is 20 s: --grace can be at most 6.7 s, not 7 s');
    expect(error.suggestions).toEqual(['--grace 6666ms', '--session-timeout 21s']);
    expect(rules(20_000, 6666).graceMs).toBe(6666);
    // Servers grant at most twenty ticks.
    expect(await failureOf(() => rules(30_000, 20_000))).toMatchObject({ suggestions: ['--grace 10000ms'] });
  });

  it('is rejected if the session is too short for any proof', async () => {
    expect(await failureOf(() => rules(4000, 0, 4000))).toMatchObject({
      code: 'usage',
      suggestions: ['--session-timeout 30s'],
    });
  });
});
