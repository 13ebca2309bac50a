import { afterEach, describe, expect, it } from 'vitest';
import { expectRollResumes, nth } from '../support/scenarios/killed-up.js';
import { docker, IMAGE, fetchStatus, succeed, up, useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

describe('a rolling change that was killed', () => {
  it.each([
    ['the second container is made', nth(2, /^POST \/containers\/create$/)],
    ['the first member is stopped', nth(1, /^POST \/containers\/\w+\/stop$/)],
    ['its old container is removed', nth(1, /^DELETE \/containers\/\w+$/)],
    ['its new container has the name', nth(1, /^POST \/containers\/\w+\/rename$/)],
  ])('is finished by the same command, killed when %s', async (_, isKillPoint) => {
    await expectRollResumes(ensembles.name(), isKillPoint);
  });
});

it('changes the ports of members that reject the digest of an older zkd, and keeps them through down and up', async () => {
  const name = ensembles.name();
  const small = ['--heap', '64m', '--tick-time', '500ms', '--set', 'DigestAuthenticationProvider.digestAlg=SHA-256'];
  const { cluster } = await up(name, '--client-port', 'auto', '--image', IMAGE, ...small);
  const containers = cluster.members.map(({ container }) => container);
  // Changes both copies of the file, as if zkd had written it.
  for (const container of containers)
    await docker('exec', container, 'sh', '-c', `sed -i 's/superDigest=.*/superDigest=super:AAAA/' /conf/zoo.cfg*`);
  await docker('restart', ...containers);
  await succeed(['cluster', 'wait', name, '--timeout', '120s']);
  const port = Number(cluster.members[0]?.address.split(':')[1]) + 10;
  const moved = await up(name, '--client-port', String(port));
  const connect = [0, 1, 2].map((index) => `127.0.0.1:${port + index}`).join(',');
  expect(moved.cluster.connect).toBe(connect);
  await succeed(['cluster', 'down', name]);
  expect((await up(name)).cluster).toMatchObject({ connect, image: IMAGE });
  expect(await fetchStatus(name)).toMatchObject({ healthy: true });
});
