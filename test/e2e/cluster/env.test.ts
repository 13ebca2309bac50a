/** The output of `cluster env`, as shells, node, docker and GitHub's runner read it. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { docker, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let name = '';
let folder = '';
let expected: Record<string, string> = {};

beforeAll(async () => {
  ({ name } = (await ensembles.share()).cluster);
  folder = await mkdtemp(join(tmpdir(), 'zkd-env.'));
  ensembles.defer(() => rm(folder, { recursive: true, force: true }));
  expected = await succeed<Record<string, string>>(['cluster', 'env', name]);
  expect(Object.keys(expected)).toEqual(['ZKD_CONNECT', 'ZKD_CLUSTER', 'ZOOKEEPER_INTERNAL_CONNECT', 'HOSTS_ENTRY']);
});

const writeEnvFile = async (format: string): Promise<string> => {
  const file = join(folder, format);
  await writeFile(file, `${(await zkd(['cluster', 'env', name, '--format', format])).stdout}\n`);
  return file;
};
/** Returns the expected variables from the output of `env`. */
const pickExpected = (text: string): Record<string, string> =>
  Object.fromEntries(
    text
      .split('\n')
      .map((line) => [line.split('=')[0] ?? '', line.slice(line.indexOf('=') + 1)] as const)
      .filter(([key]) => key in expected),
  );

it.each(['dash', 'bash'])('the shell format can be evaluated by %s', async (shell) => {
  const { stdout } = await execa(shell, ['-euc', `eval "$(cat ${await writeEnvFile('shell')})"; env`]);
  expect(pickExpected(stdout)).toEqual(expected);
});

it('the dotenv format can be read by node and docker', async () => {
  const file = await writeEnvFile('dotenv');
  const { stdout } = await execa(process.execPath, [`--env-file=${file}`, '-p', 'JSON.stringify(process.env)']);
  expect(JSON.parse(stdout)).toMatchObject(expected);
  expect(pickExpected(await docker('run', '--rm', '--entrypoint', 'env', '--env-file', file, IMAGE))).toEqual(expected);
});

it('the json format can be parsed', async () => {
  expect(JSON.parse(await readFile(await writeEnvFile('json'), 'utf8'))).toEqual(expected);
});

it('the github format is appended to the file in GITHUB_ENV', async () => {
  const file = join(folder, 'github-env');
  await writeFile(file, 'BEFORE=1\n');
  const { stdout, exitCode } = await zkd(['cluster', 'env', name, '--format', 'github'], { env: { GITHUB_ENV: file } });
  expect({ stdout, exitCode }).toEqual({ stdout: '', exitCode: 0 });
  const text = await readFile(file, 'utf8');
  expect(text.startsWith('BEFORE=1\n')).toBe(true);
  expect(pickExpected(text)).toEqual(expected);
});
