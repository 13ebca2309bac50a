/** The fencing tokens of a standalone server, whose first epoch is 0, across restores. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { IMAGE, SMALL_LOGS, succeed, up, useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it('a restore keeps the tokens growing if it has the previous data, and warns otherwise', async () => {
  const name = ensembles.name();
  const cwd = await mkdtemp(join(tmpdir(), 'zkd-fencing-'));
  ensembles.defer(() => rm(cwd, { recursive: true }));
  const settings = ['--image', IMAGE, '--client-port', 'auto'];
  const runHere = async (...args: string[]) => {
    const result = resultOf(await startZkd(args, { cwd }));
    expect(result).toMatchObject({ exitCode: 0 });
    return result;
  };
  const takeToken = async (): Promise<bigint> => {
    const { stdout } = await runHere('lock', 'run', '/lock', '--cluster', name, '--', 'printenv', 'ZKD_FENCING_TOKEN');
    return BigInt(stdout);
  };
  await up(name, '--size', '1', ...settings, ...SMALL_LOGS);
  await runHere('cluster', 'backup', 'zk.tar.gz', '--cluster', name, '--no-verify');
  const before = await takeToken();

  expect((await runHere('cluster', 'restore', 'zk.tar.gz', name, '--replace')).stderr).not.toContain('fencing');
  expect(await takeToken()).toBeGreaterThan(before);

  await succeed(['cluster', 'down', name, '--volumes']);
  const { stderr } = await runHere('cluster', 'restore', 'zk.tar.gz', name, ...settings);
  expect(stderr).toContain('fencing tokens can go back');
});
