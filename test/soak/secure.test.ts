/** Secure ensembles of all shapes, through their entire life cycle. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { IMAGE_3_8, IMAGE_3_9 } from '../support/images.js';
import { replaceCertificate } from '../support/member-certificate.js';
import { testSecuring } from '../support/scenarios/secure.js';
import { docker, IMAGE, status, succeed, up, useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

describe('with ZooKeeper 3.8', () => testSecuring(IMAGE_3_8, 3));

describe('a secure ensemble', () => {
  const ensembles = useEnsembles();
  let folder: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-secure-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
  });
  afterEach(() => ensembles.removeAll());

  const addUser = (name: string, ...args: string[]) =>
    succeed(['cluster', 'user', 'add', name, '--out', folder, '--cluster', name, ...args]);
  const readAsUser = (name: string) =>
    zkd([
      'znode',
      'get',
      '/kept',
      '--cluster',
      name,
      '--tls-ca',
      join(folder, name, 'ca.pem'),
      '--tls-cert',
      join(folder, name, 'user.pem'),
    ]);
  async function create(...args: string[]): Promise<string> {
    const { cluster } = await up(
      ensembles.name(),
      '--client-port',
      'auto',
      ...(args.includes('--image') ? args : ['--image', IMAGE, ...args]),
    );
    await succeed(['znode', 'create', '/kept', 'hello', '--cluster', cluster.name]);
    return cluster.name;
  }
  async function expectHealthy(name: string): Promise<void> {
    expect(await status(name)).toMatchObject({ healthy: true, cluster: { security: 'secure' }, warnings: [] });
    expect(await readAsUser(name)).toMatchObject({ stdout: 'hello' });
  }
  const replaceData = async (name: string): Promise<void> => {
    const file = join(folder, `${name}.tar.gz`);
    await succeed(['cluster', 'backup', file, '--cluster', name]);
    await succeed(['cluster', 'restore', file, name, '--replace']);
  };

  it.each(['--size 1', '--size 1 --growable', '--size 2 --observers 1', '--ephemeral'])(
    'is converted from %s',
    async (shape) => {
      const name = await create('--image', IMAGE_3_9, ...shape.split(' '));
      await up(name, '--secure', '--yes');
      await addUser(name);
      await expectHealthy(name);
    },
  );

  it('keeps its users when it grows, is upgraded, rebuilt, restored and rescued', async () => {
    const name = await create('--secure', '--size', '1', '--image', IMAGE_3_8);
    await addUser(name);
    await up(name, '--size', '3', '--observers', '1', '--yes');
    await up(name, '--image', IMAGE, '--observers', '0', '--yes');
    await up(name, '--rebuild', '2');
    // The observer has left, so the user needs the new CA.
    await addUser(name);
    await replaceData(name);
    await expectHealthy(name);
    await succeed(['cluster', 'rm', name, '--member', '1', '--member', '2', '--force', '--volumes']);
    await succeed(['cluster', 'rescue', name, '--yes']);
    await addUser(name);
    await expectHealthy(name);
    const copy = ensembles.name();
    await succeed(['cluster', 'restore', join(folder, `${name}.tar.gz`), copy, '--size', '1']);
    await addUser(copy);
    await expectHealthy(copy);
  });

  it('with one ephemeral member keeps its data when users change, and stays secure when it is restored', async () => {
    const name = await create('--secure', '--size', '1', '--ephemeral');
    await addUser(name, '--valid', '1s');
    expect((await readAsUser(name)).stderr).toContain('removed or expired');
    await addUser(name, '--renew');
    await expectHealthy(name);
    await replaceData(name);
    await addUser(name);
    await expectHealthy(name);
    expect(await docker('ps', '--quiet', '--filter', `label=zkd.cluster=${name}`)).toMatch(/^\w+$/);
  });

  it('is repaired by up when the certificates of all members have expired', async () => {
    const name = await create('--secure');
    await addUser(name);
    await Promise.all([1, 2, 3].map((id) => replaceCertificate(ensembles.engine, `zkd-${name}-${id}`, -60_000)));
    await expect
      .poll(async () => (await status(name)).causes.map(({ cause }) => cause))
      .toEqual(Array(3).fill('its certificate has expired'));
    await up(name);
    await expectHealthy(name);
  });
});
