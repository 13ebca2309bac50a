// @module-tag linux
// @module-tag npm-client
/** The C client uses a secure ensemble through the sidecar of the manual, and survives failovers. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { parseConnectString } from '../../src/zookeeper/index.js';
import { npmClient } from '../../src/zookeeper/npm-client/index.js';
import { openSessionWith } from '../../src/zookeeper/session/connect.js';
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

  it('keeps the session of the C client while each member is killed or hangs', async () => {
    const { servers } = parseConnectString(await startSidecar({ cluster, folder }, ensembles));
    const options = { servers, sessionTimeoutMs: 30_000, timeoutMs: 60_000 };
    const session = await openSessionWith(npmClient, options);
    ensembles.defer(() => session.close());
    await session.create('/c-client', Buffer.alloc(0), { mode: 'ephemeral' });
    for (const fault of ['kill', 'pause'])
      for (const id of [1, 2, 3]) {
        await docker(fault, `zkd-${cluster}-${id}`);
        await expect.poll(() => session.set('/c-client', Buffer.from(`${fault} ${id}`)), POLL).toBeDefined();
        await up(cluster);
      }
    await session.close();
  });
});
