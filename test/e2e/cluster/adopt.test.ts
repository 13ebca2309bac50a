/** Volumes that were copied to this engine without their labels are adopted. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { expect, it } from 'vitest';
import { readSample, recreateFolder, SAMPLE_IMAGE, withFolders, type SampleContainer } from '../../released/samples.js';
import { freePort } from '../../support/free-port.js';
import {
  docker,
  expectNothingLeft,
  failureOf,
  IMAGE,
  run,
  status,
  succeed,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

/** Creates the volumes of a sample without labels, and with files that belong to root, as a plain copy leaves them. */
async function copyVolumes(sample: string): Promise<void> {
  const { engine } = ensembles;
  const { containers, volumes } = JSON.parse(sample) as { containers: SampleContainer[]; volumes: { name: string }[] };
  for (const { name } of volumes) {
    ensembles.defer(() => engine.removeVolume(name));
    await engine.createVolume(name);
  }
  for (const { name, files, volumes: targets } of containers) {
    const mounts = Object.entries(targets).map(([target, volume]) => ({ target, volume, noCopy: true }));
    const id = await engine.createContainer({ name, image: IMAGE, network: 'none', mounts });
    await engine.writeFiles(id, withFolders(files.map((file) => ({ ...file, uid: 0, gid: 0 }))));
    await engine.removeContainer(id, { anonymousVolumes: true });
  }
}

it('a secure ensemble comes back from copied volumes with its data and users, on another image', async () => {
  const name = ensembles.name();
  // The id of the image in the sample is on no engine.
  const words = { oldsecure: name, 28151: String(await freePort()), [SAMPLE_IMAGE]: IMAGE };
  const sample = readSample('v4/rotated-ensemble.json', words);
  // Other tests use this sample at the same time, and ensembles must differ in their ids.
  const [, ensemble = ''] = /"zkd.ensemble": "(\w+)"/.exec(sample) ?? [];
  await copyVolumes(sample.replaceAll(ensemble, randomBytes(8).toString('hex')));
  const folder = await mkdtemp(join(tmpdir(), 'zkd-adopt-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  await recreateFolder(folder, readSample('v4/users.json', { ...words, '/folder-of-the-users': folder }));
  const suggestions = [expect.stringContaining(`zkd cluster up ${name} --adopt-volumes`)];
  expect(failureOf(await run(['cluster', 'status', name]))).toMatchObject({ exitCode: 3, suggestions });

  expect(await up(name, '--adopt-volumes')).toMatchObject({ changed: true, cluster: { security: 'secure' } });
  expect(await status(name)).toMatchObject({ healthy: true });
  const env = parseEnv(await readFile(join(folder, 'alice/zkd.env'), 'utf8')) as Record<string, string>;
  expect(await zkd(['znode', 'get', '/closed'], { env })).toMatchObject({ exitCode: 0, stdout: 'for alice' });

  await succeed(['cluster', 'down', name, '--volumes']);
  await expectNothingLeft(name);
  expect(await docker('volume', 'ls', '--quiet', '--filter', `name=${name}`)).toBe('');
});
