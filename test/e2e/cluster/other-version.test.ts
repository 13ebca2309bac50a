/**
 * Commands reject the resources of another zkd version (an unknown `zkd.schema`), and change nothing.
 * test/commands/cluster/shared/other-version.test.ts checks every command on fakes.
 */
import { expect, it } from 'vitest';
import { docker, expectFailure, IMAGE, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

const COMMANDS = [
  ['up', '--image', IMAGE, '--client-port', 'auto'],
  ['down', '--volumes', '--force'],
  ['rm', '--volumes', '--force'],
  ['stop', '--force'],
  ['status'],
] as const;

const labelsOf = (name: string): string[] =>
  Object.entries({
    schema: '3',
    cluster: name,
    ensemble: '0123456789abcdef',
    member: '1',
    role: 'participant',
  }).flatMap(([key, value]) => ['--label', `zkd.${key}=${value}`]);

/**
 * Returns the engine's full description of everything with that name. It is sorted, because the engine lists a
 * container's mounts in any order.
 */
async function everythingOf(name: string): Promise<unknown[]> {
  const label = `label=zkd.cluster=${name}`;
  const ids = async (...args: string[]): Promise<string[]> =>
    (await docker(...args, '--filter', label)).split('\n').filter(Boolean);
  const [containers, volumes, networks] = await Promise.all([
    ids('ps', '--all', '--no-trunc', '--quiet'),
    ids('volume', 'ls', '--quiet'),
    ids('network', 'ls', '--no-trunc', '--quiet'),
  ]);
  const descriptions = JSON.parse(await docker('inspect', ...containers, ...volumes, ...networks)) as {
    Mounts?: { Destination: string }[];
  }[];
  return descriptions.map(({ Mounts: mounts, ...rest }) => ({
    ...rest,
    mounts: mounts?.toSorted((a, b) => a.Destination.localeCompare(b.Destination)),
  }));
}

it('is rejected with exit code 12 if one of its containers runs, and nothing is changed', async () => {
  const name = ensembles.name();
  await docker('volume', 'create', ...labelsOf(name), `zkd-${name}-1-data`);
  await docker('network', 'create', ...labelsOf(name), `zkd-${name}`);
  const options = [...labelsOf(name), '--volume', `zkd-${name}-1-data:/data`, '--network', `zkd-${name}`];
  await docker('run', '--detach', '--name', `zkd-${name}-1`, ...options, '--entrypoint', 'sleep', IMAGE, '600');
  const before = await everythingOf(name);
  for (const [command, ...flags] of COMMANDS) {
    const failed = await zkd(['cluster', command, name, ...flags, '--json']);
    expect(failed, command).toMatchObject({ exitCode: 12 });
    expect(JSON.parse(failed.stdout), command).toMatchObject({
      error: { code: 'refused', details: { schema: '3', known: '9' } },
    });
  }
  const child = await zkd(['cluster', 'exec', name, '--member', '1', '--', 'touch', '/tmp/touched']);
  expect(child).toMatchObject({ exitCode: 12, stdout: '' });
  expect(await docker('exec', `zkd-${name}-1`, 'ls', '/tmp')).not.toContain('touched');
  const messageParts = [`Ensemble "${name}" has Docker labels in format 3, which this version of zkd cannot read`];
  await expectFailure(['cluster', 'up', name], { exitCode: 12, code: 'refused', messageParts });
  expect(await everythingOf(name)).toEqual(before);
});

it('does not break ls, which reports what it left out', async () => {
  const name = ensembles.name();
  await docker('volume', 'create', ...labelsOf(name), `zkd-${name}-1-data`);
  const { exitCode, stdout, stderr } = await zkd(['cluster', 'ls']);
  expect(exitCode, stderr).toBe(0);
  expect(stdout).not.toContain(name);
  expect(stderr).toContain(name);
});
