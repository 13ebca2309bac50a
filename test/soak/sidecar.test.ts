// @module-tag linux
/** Clients without TLS use a secure ensemble through the sidecar of the manual, and survive failovers. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { openZkCli } from '../support/clients/external-clients.js';
import { startSidecar } from '../support/scenarios/sidecar-recipe.js';
import { docker, IMAGE, succeed, up, useEnsembles, WITHOUT_SYNC } from '../support/scenario.js';

const POLL = { timeout: 90_000, interval: 500 };

describe('the sidecar of the manual', { timeout: 900_000 }, () => {
  const ensembles = useEnsembles();
  let cluster: string;
  let folder: string;
  beforeAll(async () => {
    cluster = ensembles.name();
    folder = await mkdtemp(join(tmpdir(), 'zkd-sidecar-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
    await up(cluster, '--secure', '--image', IMAGE, '--client-port', 'auto', '--heap', '64m', ...WITHOUT_SYNC);
    await succeed(['cluster', 'user', 'add', 'shop', '--out', join(folder, 'users'), '--cluster', cluster]);
  }, 400_000);

  it("keeps the session of a client in a container while the members' addresses change", async () => {
    const client = `${cluster}-shop`;
    const network = ['--network', `zkd-${cluster}`];
    const sleep = async (name: string): Promise<void> => {
      ensembles.defer(() => docker('rm', '--force', '--volumes', name));
      await docker('run', '--detach', '--name', name, ...network, '--entrypoint', 'sleep', IMAGE, '900');
    };
    await sleep(client);
    const address = await startSidecar({ cluster, folder, client }, ensembles);
    const zkCli = await openZkCli({ container: client, address, auth: 'digest:shop:unused' });
    await zkCli.create([{ path: '/java', data: Buffer.from('x'), acl: ['x509:CN=shop:cdrwa'], mode: 'ephemeral' }]);
    for (const id of [1, 2, 3]) {
      await docker('kill', `zkd-${cluster}-${id}`);
      // This container takes the member's address.
      await sleep(`${cluster}-other-${id}`);
      await up(cluster);
    }
    await expect.poll(() => zkCli.read(['/java']), POLL).toMatchObject([{ session: zkCli.session }]);
    await zkCli.end();
  });
});
