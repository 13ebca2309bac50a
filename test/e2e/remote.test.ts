/** A remote with credentials and protection, on a real server and without an engine. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { answerPrompt } from '../support/answer-prompt.js';
import { succeed, useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const CREDENTIALS = 'digest:ops:secret';
const ensembles = useEnsembles();
let folder: string;

beforeAll(async () => {
  const { cluster } = await ensembles.share();
  folder = await mkdtemp(join(tmpdir(), 'zkd-remote-'));
  const authFile = join(folder, 'auth');
  await writeFile(authFile, CREDENTIALS);
  vi.stubEnv('XDG_CONFIG_HOME', folder);
  const servers = ['--connect', cluster.connect];
  await succeed(['remote', 'add', 'prod', ...servers, '--auth-file', authFile, '--protect']);
  await succeed(['remote', 'add', 'anonymous', ...servers]);
  await succeed(['znode', 'create', '/private', 'blue', '--acl', 'auth::cdrwa', '--cluster', 'prod', '--yes']);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

const read = (remote: string) =>
  zkd(['znode', 'get', '/private', '--cluster', remote], {
    env: { DOCKER_HOST: `unix://${folder}/no-engine.sock`, ZKD_AUTH: CREDENTIALS },
  });

it('a remote logs in with its own file, and never with ZKD_AUTH', async () => {
  expect(await read('prod')).toMatchObject({ exitCode: 0, stdout: 'blue' });
  const denied = await read('anonymous');
  expect(denied.exitCode).toBe(11);
  expect(denied.stderr).not.toContain('ZKD_AUTH');
});

it('a protected remote is changed after its name is typed, but not after a "y"', { tags: ['linux'] }, async () => {
  const set = ['znode', 'set', '/private', 'red', '--cluster', 'prod'];
  expect((await answerPrompt(set, async () => 'y')).exitCode).toBe(12);
  expect((await read('prod')).stdout).toBe('blue');
  expect((await answerPrompt(set, async () => 'prod')).exitCode).toBe(0);
  expect((await read('prod')).stdout).toBe('red');
});
