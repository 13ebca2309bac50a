import { describe, expect, it } from 'vitest';
import { evaluateHealth, type HealthResult } from '../../../src/configuration/delivery/wait-until-healthy.js';
import type { ContainerDetails } from '../../../src/engine/index.js';

type Facts = Partial<Pick<ContainerDetails, 'state' | 'health' | 'lastHealthCheck' | 'restarts' | 'exitCode'>>;
const container = (facts: Facts): ContainerDetails =>
  ({
    state: 'running',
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
const told = (before: Facts, now: Facts | undefined, elapsedMs = 5000, wasRestarted = false): HealthResult =>
  evaluateHealth({ container: container(before), wasRestarted }, now && container(now), { elapsedMs, notifiedAt });

describe('a container that was notified of a new file', () => {
  it('is healthy after running for a second if it has no health check', () => {
    expect(told({}, {}, 999)).toBe('not-yet');
    expect(told({}, {}, 1000)).toBe('healthy');
  });

  it('is healthy only after a new health check succeeds', () => {
    const before: Facts = { health: 'healthy', lastHealthCheck: check(1) };
    expect(told(before, before)).toBe('not-yet');
    // This check was already running when the file arrived.
    expect(told({ health: 'healthy', lastHealthCheck: check(0) }, before)).toBe('not-yet');
    // The engine reports the container as healthy until several checks have failed.
    expect(told(before, { health: 'healthy', lastHealthCheck: check(2, false) })).toBe('not-yet');
    expect(told(before, { health: 'healthy', lastHealthCheck: check(2) })).toBe('healthy');
    expect(told(before, { health: 'starting', lastHealthCheck: check(2) })).toBe('not-yet');
    expect(told(before, { health: 'healthy', lastHealthCheck: check(1) }, 0, true)).toBe('healthy');
  });

  it('fails if it becomes unhealthy, but gets more time if it was unhealthy before', () => {
    const now: Facts = { health: 'unhealthy', lastHealthCheck: check(3, false) };
    expect(told({ health: 'healthy', lastHealthCheck: check(1) }, now)).toEqual({ problem: 'its health check failed' });
    expect(told({ health: 'unhealthy', lastHealthCheck: check(1, false) }, now)).toBe('not-yet');
  });

  it('fails if it exits, crashes or is removed', () => {
    expect(told({}, { state: 'exited', exitCode: 3 })).toEqual({ problem: 'its state is "exited" (exit code 3)' });
    expect(told({ restarts: 2 }, { restarts: 2 })).toBe('healthy');
    const crashes = { problem: 'it crashed and was restarted by its restart policy' };
    expect(told({ restarts: 2 }, { restarts: 3 })).toEqual(crashes);
    // A manual restart resets the restart count.
    expect(told({ restarts: 2 }, { restarts: 1 }, 5000, true)).toEqual(crashes);
    expect(told({}, { state: 'restarting', exitCode: 1 })).toEqual(crashes);
    expect(told({}, undefined)).toEqual({ problem: 'it no longer exists' });
  });
});
