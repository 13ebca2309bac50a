/**
 * Ensembles created by the releases (samples: test/released): the current zkd adopts, updates and removes them.
 */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { RELEASES } from '../../released/releases.js';
import { imageWords, readSample, recreateEnsemble, SUPER } from '../../released/samples.js';
import { at } from '../../support/stories/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import {
  belongingsOf,
  docker,
  expectNothingLeft,
  IMAGE,
  readFrom,
  status,
  succeed,
  up,
  useEnsembles,
  wholeEnsemble,
  type RemovalDocument,
} from '../../support/story.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

/** Recreates a sample under a new name, with free ports in place of the sample's. */
async function recreate(
  file: string,
  oldName: string,
  oldPorts: readonly number[],
  further: Record<string, string> = {},
) {
  const name = ensembles.name();
  const ports = await Promise.all(oldPorts.map(() => freePort()));
  const own = Object.fromEntries(oldPorts.map((port, index) => [port, String(ports[index])]));
  const words = { ...(await imageWords(ensembles.engine)), ...own, [oldName]: name, ...further };
  await recreateEnsemble(ensembles.engine, readSample(file, words));
  return { name, ports };
}

const credentialIn = (container: string): Promise<string> => docker('exec', container, 'cat', '/conf/zkd-super');

it.each(RELEASES.slice(0, 2))(
  'three members of %s are taken over as they are; a lost container gets its data',
  async (release) => {
    const { name, ports } = await recreate(`${release}/ensemble.json`, 'oldthree', [28111, 28112, 28113]);

    const { clusters } = await succeed<{ clusters: readonly { readonly name: string }[] }>(['cluster', 'ls']);
    const connect = ports.map((port) => `127.0.0.1:${port}`).join(',');
    expect(clusters.find((cluster) => cluster.name === name)).toEqual({
      name,
      size: 3,
      running: 3,
      image: IMAGE,
      connect,
      state: 'running',
    });
    const { changed, plan, cluster } = await up(name);
    expect({ changed, plan }).toEqual({ changed: false, plan: [] });
    expect(await status(name)).toMatchObject({ healthy: true, causes: [], cluster: { connect, size: 3 } });

    await docker('rm', '--force', '--volumes', at(cluster.members, 2).container);
    expect(await up(name)).toMatchObject({ changed: true });
    expect(await belongingsOf(name)).toEqual(wholeEnsemble(name, 3));
    for (const member of cluster.members) expect(await readFrom(member, '/kept')).toBe('by three members');
    expect(await credentialIn(at(cluster.members, 2).container)).toBe(SUPER);

    const { volumes } = await succeed<RemovalDocument>(['cluster', 'down', name, '--volumes']);
    expect(volumes).toHaveLength(9);
    await expectNothingLeft(name);
  },
);

it.each(RELEASES.slice(0, 2))(
  'one that %s has changed keeps settings, data and credential in the next change',
  async (release) => {
    const { name, ports } = await recreate(`${release}/changed-ensemble.json`, 'oldone', [28121]);

    const { changed, cluster } = await up(name, '--set', 'globalOutstandingLimit=2000', '--yes');
    expect(changed).toBe(true);
    const member = at(cluster.members, 0);
    expect(member.address).toBe(`127.0.0.1:${ports[0]}`);
    expect(await readFrom(member, '/kept')).toBe('by one member');
    expect(await credentialIn(member.container)).toBe(SUPER);
    expect(await docker('inspect', '--format', '{{json .Config.Env}}', member.container)).toContain(
      'ZK_SERVER_HEAP=72',
    );
    const zooCfg = await docker('exec', member.container, 'cat', '/conf/zoo.cfg');
    expect(zooCfg).toContain('snapCount=20000');
    expect(zooCfg).toContain('globalOutstandingLimit=2000');

    expect(await zkd(['cluster', 'down', name, '--volumes'])).toMatchObject({ exitCode: 0 });
    await expectNothingLeft(name);
  },
);

it('one that v2 has resized keeps its members, and a further one gets an id that was never used', async () => {
  const { name } = await recreate('v2/resized-ensemble.json', 'oldthree', [28111, 28114]);
  const members = [
    { id: 1, mode: 'leader' },
    { id: 4, mode: 'observer' },
  ];
  expect(await up(name)).toMatchObject({ changed: false, cluster: { members } });
  const { cluster } = await up(name, '--observers', '2', '--yes');
  expect(cluster.members.map(({ id }) => id)).toEqual([1, 4, 5]);
  for (const member of cluster.members) expect(await readFrom(member, '/kept')).toBe('by three members');
  await succeed(['cluster', 'down', name, '--volumes']);
  await expectNothingLeft(name);
});

it('a restore that v2 has left unfinished starts no empty member, and is finished with the backup of v2', async () => {
  const { name } = await recreate('v2/unfinished-restore.json', 'oldrestored', [28141]);
  const refused = await zkd(['cluster', 'up', name]);
  expect(refused).toMatchObject({ exitCode: 12, stderr: expect.stringContaining('restore') as string });
  const backup = fileURLToPath(new URL('../../released/v2/backup.tar.gz', import.meta.url));
  await succeed(['cluster', 'restore', backup, name, '--size', '1']);
  expect(await readFrom(at((await status(name)).cluster.members, 0), '/kept')).toBe('by three members');
  expect(await belongingsOf(name)).toEqual(wholeEnsemble(name, 1));
});

it('a Java property that had no effect in v1 restarts nothing, but holds for all members when one joins', async () => {
  const { name } = await recreate('v1/changed-ensemble.json', 'oldone', [28121], { snapCount: 'jute.maxbuffer' });
  expect(await up(name)).toMatchObject({ changed: false });
  const { cluster, plan } = await up(name, '--observers', '1', '--yes');
  expect(plan.join('\n')).toContain('-Djute.maxbuffer=20000 takes effect');
  expect(cluster.members).toHaveLength(2);
  for (const { container } of cluster.members)
    expect(await docker('exec', container, 'cat', '/proc/1/cmdline')).toContain('-Djute.maxbuffer=20000');
  expect(await up(name)).toMatchObject({ changed: false });
});
