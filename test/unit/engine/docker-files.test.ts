import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { packArchive } from '../../../src/engine/docker/archive.js';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { EngineApiError } from '../../../src/engine/docker/errors.js';
import { readFile, writeFiles } from '../../../src/engine/docker/files.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

const FILE = { path: '/tmp/a', content: 'text', mode: 0o644, uid: 0, gid: 0 };

/** Fails the first requests, as Docker 20.10 once did for a container that had just been stopped. */
async function engineWithoutRoot(times: number, why = 'Error after fallback to chroot: no such file or directory') {
  const archive = await packArchive([FILE], '/tmp');
  const stat = Buffer.from(JSON.stringify({ mode: 0o644, size: 4 })).toString('base64');
  let calls = 0;
  const answer = async (): Promise<unknown> => {
    calls += 1;
    if (calls <= times) throw new EngineApiError(500, `error processing tar file: ${why}: exit status 1`);
    return Object.assign(Readable.from([archive]), { headers: { 'x-docker-container-path-stat': stat } });
  };
  const docker = new DockerClient(answer);
  return { docker, calls: () => calls };
}

it('a file request is retried while the engine cannot find the root directory of the container', async () => {
  const { docker } = await engineWithoutRoot(3);
  expect((await readFile(docker, 'c1', '/tmp/a'))?.toString()).toBe('text');
  const other = await engineWithoutRoot(1);
  await writeFiles(other.docker, 'c1', [FILE]);
  expect(other.calls()).toBe(2);
});

it('other errors are reported immediately, and a missing root directory after one second', async () => {
  const full = await engineWithoutRoot(1, 'no space left on device');
  await expect(readFile(full.docker, 'c1', '/tmp/a')).rejects.toThrow('no space left');
  expect(full.calls()).toBe(1);
  await expect(readFile((await engineWithoutRoot(99)).docker, 'c1', '/tmp/a')).rejects.toThrow('chroot');
});
