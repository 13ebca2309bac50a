import { expect, it } from 'vitest';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { Jobs } from '../../../src/engine/swarm/jobs.js';
import { SwarmApi } from '../../../src/engine/swarm/swarm-api.js';

const ago = (seconds: number): string => new Date(Date.now() - seconds * 1000).toISOString();

it('removes jobs whose zkd was killed, but none whose output may still be read', async () => {
  const jobs = { running: ago(300), 'just-ended': ago(300), abandoned: ago(300), new: ago(1) };
  const tasks = [
    { ServiceID: 'running', Status: { State: 'running', Timestamp: ago(299) } },
    { ServiceID: 'just-ended', Status: { State: 'complete', Timestamp: ago(1) } },
    { ServiceID: 'abandoned', Status: { State: 'complete', Timestamp: ago(200) } },
  ];
  const removed: unknown[] = [];
  const docker = new DockerClient(async ({ method, path }) => {
    if (method === 'DELETE') return removed.push(path.split('/').at(-1));
    return path === '/tasks?' ? tasks : Object.entries(jobs).map(([ID, CreatedAt]) => ({ ID, CreatedAt }));
  });
  await new Jobs(new SwarmApi((_, work) => work(docker))).removeAbandoned();
  expect(removed).toEqual(['abandoned']);
});
