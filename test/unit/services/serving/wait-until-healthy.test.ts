import { describe, expect, it } from 'vitest';
import { evaluateHealth, type HealthResult } from '../../../../src/services/serving/wait-until-healthy.js';
import type { ContainerDetails } from '../../../../src/engine/index.js';

type Facts = Partial<Pick<ContainerDetails, 'state' | 'health' | 'lastHealthCheck' | 'restarts' | 'exitCode'>>;
const container = (facts: Facts): ContainerDetails =>
  ({
    state: 'running',
    labels: {},
    health: null,
    lastHealthCheck: null,
    restarts: 0,
    exitCode: null,
    outOfMemory: false,
    ...facts,
  }) as ContainerDetails;
const check = (second: number, hasPassed = true): ContainerDetails['lastHealthCheck'] => ({
  startedAt: `2026-12-17T10:00:0${second}.000000000Z`,
  hasPassed,
});
/** The notification happens between the health checks of the first and the second second. */
const notifiedAt = Date.parse('2026-12-17T10:00:01.500Z');
const evaluate = (before: Facts, current: Facts | undefined, elapsedMs = 5000, wasRestarted = false): HealthResult =>
  evaluateHealth({ container: container(before), wasRestarted }, current && container(current), {
    elapsedMs,
    notifiedAt,
  });

describe('a container that was notified of a new file', () => {
  it('is healthy after running for a second if it has no health check', () => {
    expect(evaluate({}, {}, 999)).toBe('not-yet');
    expect(evaluate({}, {}, 1000)).toBe('healthy');
  });

  it('is not judged by a health check from the millisecond of the notification', () => {
    const lastHealthCheck = { startedAt: new Date(notifiedAt).toISOString(), hasPassed: true };
    expect(evaluate({ health: 'healthy' }, { health: 'healthy', lastHealthCheck })).toBe('not-yet');
  });

  it('is healthy only after a new health check succeeds', () => {
    const before: Facts = { health: 'healthy', lastHealthCheck: check(1) };
    expect(evaluate(before, before)).toBe('not-yet');
    // This check was already running when the file arrived.
    expect(evaluate({ health: 'healthy', lastHealthCheck: check(0) }, before)).toBe('not-yet');
    // The engine reports the container as healthy until several checks have failed.
    expect(evaluate(before, { health: 'healthy', lastHealthCheck: check(2, false) })).toBe('not-yet');
    expect(evaluate(before, { health: 'healthy', lastHealthCheck: check(2) })).toBe('healthy');
    expect(evaluate(before, { health: 'starting', lastHealthCheck: check(2) })).toBe('not-yet');
    expect(evaluate(before, { health: 'healthy', lastHealthCheck: check(1) }, 0, true)).toBe('healthy');
  });

  it('fails if it becomes unhealthy, but gets more time if it was unhealthy before', () => {
    const current: Facts = { health: 'unhealthy', lastHealthCheck: check(3, false) };
    expect(evaluate({ health: 'healthy', lastHealthCheck: check(1) }, current)).toEqual({
      problem: 'its health check failed',
    });
    expect(evaluate({ health: 'unhealthy', lastHealthCheck: check(1, false) }, current)).toBe('still-unhealthy');
  });

  it('fails if it exits, crashes or is removed', () => {
    expect(evaluate({}, { state: 'exited', exitCode: 3 })).toEqual({
      problem: 'it exited with code 3',
    });
    expect(evaluate({ restarts: 2 }, { restarts: 2 })).toBe('healthy');
    const crashes = { problem: 'it has exited, and the engine has restarted it' };
    expect(evaluate({ restarts: 2 }, { restarts: 3 })).toEqual(crashes);
    // A manual restart resets the restart count.
    expect(evaluate({ restarts: 2 }, { restarts: 1 }, 5000, true)).toEqual(crashes);
    expect(evaluate({}, { state: 'restarting', exitCode: 1 })).toEqual({
      problem: 'it has exited (exit code 1), and the engine has restarted it',
    });
    expect(evaluate({}, undefined)).toEqual({ problem: 'it has been removed' });
  });
});
