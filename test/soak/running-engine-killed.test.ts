/**
 * Kills the engine under a running ensemble, and checks that no data is lost and `up` repairs it. A kill in the middle
 * of `up` and a power loss are tested in engine-killed.test.ts.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { usePrivateEngine } from '../support/machines/private-engine.js';
import {
  listResources,
  expectJsonFailure,
  IMAGE,
  createZnode,
  readFrom,
  status,
  up,
  useEnsembles,
  ensembleResources,
  type Cluster,
} from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const engine = usePrivateEngine();
const ensembles = useEnsembles();

describe('an engine that is killed under a running ensemble', () => {
  let name = '';
  let cluster: Cluster;
  const containerIds = (seen: Cluster): (string | null)[] => seen.members.map(({ containerId }) => containerId);

  beforeAll(async () => {
    name = ensembles.name();
    ({ cluster } = await up(name, '--image', IMAGE, '--heap', '64m', '--tick-time', '500ms'));
    await createZnode(cluster, '/kept', 'before-the-fall');
  });

  async function expectNothingLost(seen: Cluster): Promise<void> {
    expect(await status(name)).toMatchObject({ healthy: true, causes: [] });
    expect(containerIds(seen)).toEqual(containerIds(cluster));
    expect(seen.connect).toBe(cluster.connect);
    expect(await listResources(name)).toEqual(ensembleResources(name, 3));
    expect(await Promise.all(seen.members.map((member) => readFrom(member, '/kept')))).toEqual(
      Array(3).fill('before-the-fall'),
    );
  }

  it('causes exit code 5 while it is down, and up repairs the ensemble when it is back', async () => {
    await engine.kill();
    for (const command of ['up', 'status', 'down']) {
      const failure = expectJsonFailure(await zkd(['cluster', command, name, '--json']), {
        exitCode: 5,
        code: 'engine-unavailable',
        messageParts: [`Cannot reach the container engine at unix://${engine.socket} (DOCKER_HOST)`],
      });
      expect(failure.details, command).toMatchObject({ reason: 'unreachable' });
      expect(failure.suggestions.length, command).toBeGreaterThan(0);
    }
    await engine.start();
    // Without live-restore, Docker 20.10 stops the surviving containers and treats that as a deliberate stop, so
    // unless-stopped does not restart them.
    const { plan, cluster: seen } = await up(name);
    expect(plan.filter((step) => !/^start member [123]: exited with code 143$/.test(step))).toEqual([]);
    await expectNothingLost(seen);
    expect(await up(name)).toMatchObject({ changed: false });
  });
});
