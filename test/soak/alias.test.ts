/** The lifecycle of ensembles with an alias. */
// @module-tag curator
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { ZK_CLI } from '../support/clients/external-clients.js';
import { until, useWriters } from '../support/clients/curator-writer.js';
import { IMAGE_3_9 } from '../support/images.js';
import { buildOwnImage } from '../support/own-image.js';
import { docker, IMAGE, createZnode, status, succeed, up, useEnsembles } from '../support/scenario.js';
import { startZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const writers = useWriters(ensembles);
afterEach(() => ensembles.removeAll());

const SMALL = ['--client-port', 'auto', '--heap', '64m'];
const ALIAS = ['--alias', 'zookeeper'];

const runningIds = async (name: string): Promise<string[]> =>
  (await docker('ps', '--quiet', '--filter', `label=zkd.cluster=${name}`)).split('\n');

/** Reads a znode as another container on the network would. */
async function expectAliasServes(name: string): Promise<void> {
  const client = [...ZK_CLI, '-server', 'zookeeper:2181', 'get', '/kept'];
  expect(await docker('run', '--rm', '--network', `zkd-${name}`, IMAGE, ...client)).toMatch(/^hello$/m);
  expect((await status(name)).healthy).toBe(true);
}

it.each([IMAGE, 'zkd/zookeeper:3.8'])(
  '%s grows, restarts and shrinks while Curator on the host writes',
  async (image) => {
    const { cluster } = await up(ensembles.name(), '--image', image, ...SMALL, ...ALIAS);
    const { name, connect } = cluster;
    await createZnode(cluster, '/kept', 'hello');
    const writer = writers.start({ connect, tracker: 'tracker', root: '/alias' });
    for (const change of [
      ['up', name, '--size', '5'],
      ['restart', name],
      ['up', name, '--size', '3', '--yes'],
    ]) {
      await succeed(['cluster', ...change, '--timeout', '180s']);
      const acknowledged = writer.acknowledged();
      await until('it writes on', () => writer.acknowledged() >= acknowledged + 20);
      await expectAliasServes(name);
    }
    expect(writer.connection()).toBe(connect);
    await writer.end();
  },
);

it.each(['--size 3', '--size 1', '--size 1 --growable', '--size 2 --observers 1', '--ephemeral'])(
  'an ensemble with %s gets an alias and keeps its data and published ports',
  async (shape) => {
    const { cluster } = await up(ensembles.name(), '--image', IMAGE_3_9, ...SMALL, ...shape.split(' '));
    await createZnode(cluster, '/kept', 'hello');
    expect((await up(cluster.name, ...ALIAS, '--yes')).cluster.connect).toBe(cluster.connect);
    await expectAliasServes(cluster.name);
    await succeed(['cluster', 'stop', cluster.name]);
    expect((await zkd(['cluster', 'start', cluster.name, '--timeout', '120s'])).stderr).not.toContain('edited');
    await expectAliasServes(cluster.name);
  },
);

it.each(['--alias=zookeeper', '--secure'])(
  'members that restart in the middle of a killed up %s keep their client ports',
  async (change) => {
    const { cluster } = await up(ensembles.name(), '--image', IMAGE_3_9, ...SMALL);
    const { name } = cluster;
    await createZnode(cluster, '/kept', 'hello');
    // The next step drops the client parts in both cases.
    if (change === '--secure') await up(name, '--secure', '--allow-plain', '--yes');
    const before = await runningIds(name);
    const child = startZkd(['cluster', 'up', name, change, '--yes', '--timeout', '120s']);
    const isOneReplaced = async () => (await runningIds(name)).some((id) => !before.includes(id));
    await expect.poll(isOneReplaced, { timeout: 120_000, interval: 200 }).toBe(true);
    child.kill('SIGKILL');
    await child;
    await docker('restart', ...cluster.members.map(({ container }) => container));
    await succeed(['cluster', 'wait', name, '--for', 'ready', '--timeout', '60s']);
    await up(name, change, '--yes');
    expect((await status(name)).healthy).toBe(true);
    expect((await zkd(['znode', 'get', '/kept', '--cluster', name])).stdout).toBe('hello');
  },
);

it('an alias survives other ports, a restore and a rescue, and is in the certificates of secure members', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-alias-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, ...SMALL, ...ALIAS);
  const { name } = cluster;
  await createZnode(cluster, '/kept', 'hello');
  await up(name, '--client-port', String(Number(cluster.connect.split(':').at(-1)) + 1));
  await expectAliasServes(name);

  const backup = join(folder, 'backup.tar.gz');
  await succeed(['cluster', 'backup', backup, '--cluster', name]);
  await succeed(['cluster', 'restore', backup, name, '--replace']);
  await expectAliasServes(name);

  await succeed(['cluster', 'rm', name, '--member', '2', '--member', '3', '--force', '--volumes']);
  await succeed(['cluster', 'rescue', name, '--yes', '--timeout', '180s']);
  await expectAliasServes(name);

  await up(name, '--secure', '--yes');
  const client = ['-server', 'zookeeper:2181', '-client-configuration', '/conf/zkcli.cfg', 'get', '/kept'];
  expect(await docker('exec', `zkd-${name}-1`, ...ZK_CLI, ...client)).toMatch(/^hello$/m);
});

it('members get the logback.xml of a new image, and trace warns that its log level hides elections', async () => {
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, ...SMALL, '--size', '2');
  const logback = await docker('exec', `zkd-${cluster.name}-1`, 'cat', '/conf/logback.xml');
  const image = await buildOwnImage(ensembles, { 'logback.xml': logback.replace('level="INFO"', 'level="WARN"') });
  const changed = await zkd(['cluster', 'up', cluster.name, '--image', image, '--yes', '--timeout', '120s']);
  expect(changed.exitCode, changed.stderr).toBe(0);
  expect(changed.stderr).toContain('sets the log level to WARN');
  expect((await zkd(['cluster', 'trace', cluster.name])).stderr).toContain('has no INFO lines');
});
