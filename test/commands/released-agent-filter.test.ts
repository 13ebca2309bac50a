/** Tests that zkd follows the filter that an agent of a release has stored. The samples are in test/released. */
import { describe, expect, it } from 'vitest';
import { hasClaimingAgent } from '../../src/services/registry/index.js';
import { openFakeSession } from '../fakes/fake-session.js';
import { releasesWith, type Release } from '../released/releases.js';
import { readExports } from '../released/samples.js';
import { fileOf, PATH, sync, useConfigDelivery, world } from '../support/fixtures/config-delivery.js';

useConfigDelivery();

interface ExportLine {
  readonly path: string;
  readonly data: string;
  readonly kind: string;
}

/** The first container matches the filter of the samples. Each of the others fails one of its values. */
const CONTAINERS = [
  { name: 'shop-1', team: 'shop', network: 'zkd-oldone' },
  { name: 'shop-of-other-team', team: 'blog', network: 'zkd-oldone' },
  { name: 'shop-on-other-network', team: 'shop', network: 'app' },
  { name: 'other-name', team: 'shop', network: 'zkd-oldone' },
];

/** Recreates the stored rules for the default root, and also the lease if the agent is running. */
async function recreateAgent(release: Release, state: 'running' | 'stopped'): Promise<void> {
  const { id: engineId } = await world.engine.identify();
  const replacements = { '00000000-0000-4000-8000-000000000001': engineId, '%2Ffiltered': '%2Fdocker' };
  for (const line of readExports(`${release}/filter-znodes.jsonl`, replacements)) {
    const { path, data, kind } = JSON.parse(line) as ExportLine;
    if (kind !== 'ephemeral' || state === 'running') world.znodes.put(path, { data });
  }
}

async function startContainers(): Promise<void> {
  await world.engine.createNetwork({ name: 'zkd-oldone' });
  for (const { name, team, network } of CONTAINERS) {
    const labels = { 'zkd.service': 'cart', 'zkd.port': '80', 'zkd.network': network, team };
    const id = await world.engine.createContainer({ name, image: 'web:1', network, labels });
    await world.engine.startContainer(id);
  }
}

describe.each(releasesWith('filter-znodes.jsonl'))('an agent of %s', (release) => {
  it.each(['running', 'stopped'] as const)('that is %s limits config sync to its filter', async (state) => {
    await recreateAgent(release, state);
    await startContainers();
    expect(await sync(['app', '--service', 'cart', '--path', PATH])).toMatchObject({ exitCode: 0 });
    const names = CONTAINERS.map(({ name }) => name);
    expect(names.filter((name) => fileOf(name) !== undefined)).toEqual(['shop-1']);
  });

  it('claims no balancer by its address if it has selected an ensemble by name', async () => {
    await recreateAgent(release, 'running');
    const { id: engineId } = await world.engine.identify();
    const session = await openFakeSession(world.znodes);
    expect(await hasClaimingAgent(session, engineId)).toBe(false);
    await session.close();
  });
});
