import { describe, expect, it } from 'vitest';
import { createDockerConnection } from '../../../src/engine/docker/connection.js';

describe('a connection to an engine', () => {
  it.each([
    { kind: 'unix', socketPath: '/run/nothing.sock' },
    { kind: 'tcp', host: 'engine.invalid', port: 2375 },
    { kind: 'ssh', host: 'engine.invalid' },
  ] as const)('over $kind waits at most a minute for the first response', (transport) => {
    const { agent, pingTimeoutMs } = createDockerConnection(transport);
    agent.destroy();
    expect(pingTimeoutMs).toBeGreaterThanOrEqual(15_000);
    expect(pingTimeoutMs).toBeLessThanOrEqual(60_000);
  });
});
