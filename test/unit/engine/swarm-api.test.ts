import { expect, it } from 'vitest';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { SwarmApi } from '../../../src/engine/swarm/swarm-api.js';
import { failureOf } from '../../support/failure-of.js';

/** Answers nothing until the request is given up. */
const silent = new DockerClient(
  (_request, signal) =>
    new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new Error('aborted')))),
);

it.each([
  { managerTimeoutMs: 1200, words: 'do not answer within 1.2 s' },
  { managerTimeoutMs: 1, words: 'do not answer within 1 s' },
])('managers that do not answer in time end the command: $managerTimeoutMs ms', async ({ managerTimeoutMs, words }) => {
  const api = new SwarmApi((_, work) => work(silent), managerTimeoutMs);
  const failure = await failureOf(api.services({}));
  expect(failure).toMatchObject({ code: 'engine-unavailable', message: expect.stringContaining(words) as string });
});

it('the error names managers without a leader, and does not say that the engine is down', async () => {
  const words = "The swarm does not have a leader. It's possible that too few managers are online.";
  const docker = new DockerClient(() => Promise.reject(new Error(words)));
  const api = new SwarmApi((_, work) => work(docker));
  const failure = await failureOf(api.services({}));
  expect(failure).toMatchObject({
    code: 'engine-unavailable',
    message: 'Cannot list services: the managers of the swarm have no leader. More than half of them have to run',
    suggestions: ['docker node ls', 'Name another manager with --docker-host'],
  });
});
