/**
 * Recovery when no voting member has usable data. The same on fakes: test/unit/cluster/actions/recovery/rescue.test.ts.
 */
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { damage } from '../support/damage.js';
import { IMAGE_3_8, IMAGE_3_9_3 } from '../support/images.js';
import { snapshotWithoutAcl } from '../support/snapshot-without-acl.js';
import { createZnode, fetchStatus, readFrom, succeed, up, useEnsembles, type Cluster } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const UP_FLAGS = ['--client-port', 'auto', '--heap', '64m', '--timeout', '5m'];
const LONG = { timeout: 600_000 };

const rescue = (name: string) =>
  succeed<{ from: number; cluster: Cluster }>(['cluster', 'rescue', name, '--yes', '--timeout', '5m']);

const lose = (name: string, ids: readonly number[]) =>
  succeed(['cluster', 'rm', name, ...ids.flatMap((id) => ['--member', String(id)]), '--force', '--volumes']);

it(
  'an observer is enough for a rescue, which ends all sessions; a second one raises the epoch again',
  LONG,
  async () => {
    const name = ensembles.name();
    const { cluster } = await up(name, ...UP_FLAGS, '--image', IMAGE_3_8, '--observers', '1');
    const session = await openSession({ servers: parseConnectString(cluster.connect).servers, timeoutMs: 40_000 });
    onTestFinished(() => session.close());
    await session.create('/held', Buffer.alloc(0), { mode: 'ephemeral' });
    await createZnode(cluster, '/first', 'precious');
    await fetchStatus(name);
    await lose(name, [1, 2, 3]);
    await expect
      .poll(async () => (await fetchStatus(name)).suggestions, { timeout: 60_000 })
      .toEqual([`zkd cluster rescue ${name}`]);

    const first = await rescue(name);
    expect(first.from).toBe(4);
    expect(first.cluster.members.map(({ role }) => role)).toEqual([
      'participant',
      'participant',
      'participant',
      'observer',
    ]);
    expect(first.cluster.epoch).toBeGreaterThan(1000);
    expect((await zkd(['znode', 'get', '/held', '--cluster', name])).exitCode).toBe(3);

    await lose(name, [4, 5]);
    const second = await rescue(name);
    expect(second.cluster.epoch).toBeGreaterThan((first.cluster.epoch ?? 0) + 1000);
    for (const member of second.cluster.members) expect(await readFrom(member, '/first')).toBe('precious');
  },
);

it(
  'a single server that crashes on its newest snapshot recovers all data with the suggested command',
  LONG,
  async () => {
    const name = ensembles.name();
    const { cluster } = await up(name, ...UP_FLAGS, '--image', IMAGE_3_9_3, '--size', '1');
    await createZnode(cluster, '/app', '');
    await createZnode(cluster, '/app/config', 'blue');
    const snapshot = snapshotWithoutAcl('/app').toString('base64');
    await damage(`echo ${snapshot} | base64 -d >/data/version-2/snapshot.1`, `zkd-${name}-1`);
    await expect
      .poll(async () => (await fetchStatus(name)).suggestions, { timeout: 90_000, interval: 500 })
      .toContain(`zkd cluster up ${name} --accept-data-loss`);
    await succeed(['cluster', 'up', name, '--accept-data-loss', '--timeout', '5m']);
    const { healthy, cluster: recovered } = await fetchStatus(name);
    expect(healthy).toBe(true);
    for (const member of recovered.members) expect(await readFrom(member, '/app/config')).toBe('blue');
  },
);
