import { expect, it } from 'vitest';
import { docker, expectNothingLeft, IMAGE, fetchStatus, succeed, up, useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();

it('up runs an ensemble of five voters and two observers', async () => {
  const name = ensembles.name();
  const flags = ['--size', '5', '--observers', '2', '--heap', '64m', '--client-port', 'auto', '--image', IMAGE];
  const { cluster } = await up(name, ...flags);
  expect(cluster.members.map(({ role }) => role)).toEqual([
    ...Array<string>(5).fill('participant'),
    'observer',
    'observer',
  ]);
  const modes = [...Array<string>(4).fill('follower'), 'leader', 'observer', 'observer'];
  expect(cluster.members.map(({ mode }) => mode).sort()).toEqual(modes);
  expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  expect(await docker('inspect', '--format', '{{.HostConfig.Memory}}', `zkd-${name}-7`)).toBe(
    String((64 + 256) * 1024 ** 2),
  );
  await succeed(['cluster', 'down', name, '--volumes']);
  await expectNothingLeft(name);
});
