/**
 * A voter whose data volume is gone must not vote before it has synced with the others. For the case in which the
 * others are not a quorum at first, see test/soak/lost-data.test.ts.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import {
  listResources,
  docker,
  expectFailure,
  createZnode,
  readFrom,
  fetchStatus,
  succeed,
  up,
  useEnsembles,
  ensembleResources,
  type Cluster,
  type UpDocument,
} from '../support/scenario.js';

const ensembles = useEnsembles();

interface RescueDocument extends Pick<UpDocument, 'cluster'> {
  readonly lost: readonly number[];
  readonly from: number | null;
  readonly survivors: readonly { readonly member: number; readonly lastChangeAt: string | null }[];
}

describe('a lost data volume', () => {
  let name = '';
  let cluster: Cluster;

  beforeAll(async () => {
    ({ cluster } = await ensembles.share(3));
    ({ name } = cluster);
  });

  it('of the majority makes up exit with 12 and create nothing, unless --accept-data-loss is passed', async () => {
    await succeed(['cluster', 'down', name]);
    await docker('volume', 'rm', `zkd-${name}-1-data`, `zkd-${name}-3-datalog`);
    const before = await listResources(name);
    const failure = await expectFailure(['cluster', 'up', name], {
      exitCode: 12,
      code: 'refused',
      messageParts: ['The data of members 1, 3', 'may lose acknowledged writes'],
    });
    expect(failure.details).toMatchObject({ membersWithoutData: [1, 3], override: '--accept-data-loss' });
    expect(failure.suggestions.join('\n')).toContain('--accept-data-loss');
    expect(await listResources(name)).toEqual(before);

    const recreated = await up(name, '--accept-data-loss');
    expect(recreated.changed).toBe(true);
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
    expect(await listResources(name)).toEqual(ensembleResources(name, 3));
  });

  it('of the majority is rescued from the remaining data, with new members at the old ports', async () => {
    ({ cluster } = await fetchStatus(name));
    await createZnode(cluster, '/rescued', 'by-the-last');
    await docker('rm', '--force', '--volumes', `zkd-${name}-1`, `zkd-${name}-3`);
    await docker('volume', 'rm', `zkd-${name}-1-data`, `zkd-${name}-3-data`);
    const rescued = await succeed<RescueDocument>(['cluster', 'rescue', name, '--yes', '--timeout', '120s']);
    expect(rescued).toMatchObject({ lost: [1, 3], from: 2 });
    const source = rescued.survivors.find(({ member }) => member === 2);
    expect(Date.parse(source?.lastChangeAt ?? '')).toBeGreaterThan(Date.now() - 600_000);
    expect(rescued.cluster?.members.map(({ id }) => id)).toEqual([2, 4, 5]);
    expect(rescued.cluster?.connect.split(',').sort()).toEqual(cluster.connect.split(',').sort());
    for (const member of rescued.cluster?.members ?? []) expect(await readFrom(member, '/rescued')).toBe('by-the-last');
    // The next test file expects other member ids.
    await succeed(['cluster', 'down', name, '--volumes']);
  });
});
