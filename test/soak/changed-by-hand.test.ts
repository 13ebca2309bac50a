/** Networks and configuration are changed by hand. `up` repairs what it may, warns about the rest, and keeps data. */
import { beforeAll, describe, expect, it } from 'vitest';
import {
  listResources,
  docker,
  expectFailure,
  createZnode,
  readFrom,
  fetchStatus,
  up,
  useEnsembles,
  ensembleResources,
  type Cluster,
  type Member,
} from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
let name = '';
let cluster: Cluster;

const network = (): string => `zkd-${name}`;
const containers = (): string[] => cluster.members.map(({ container }) => container);
const networkId = async (): Promise<string> => docker('network', 'inspect', '--format', '{{.Id}}', network());

beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  ({ name } = cluster);
  await createZnode(cluster, '/kept', 'whatever-the-network');
});

/** Expects the next `up` to repair the ensemble without replacing its containers. */
async function expectRepaired(): Promise<void> {
  const repaired = await up(name);
  expect(repaired.changed).toBe(true);
  expect(repaired.cluster.members.map(({ containerId }) => containerId)).toEqual(
    cluster.members.map(({ containerId }) => containerId),
  );
  expect(await fetchStatus(name)).toMatchObject({ healthy: true, causes: [] });
  expect(await listResources(name)).toEqual(ensembleResources(name, 3));
  const attached = await docker('network', 'inspect', '--format', '{{range .Containers}}{{.Name}} {{end}}', network());
  expect(attached.trim().split(' ').sort()).toEqual(containers());
  expect(await Promise.all(cluster.members.map((member) => readFrom(member, '/kept')))).toEqual(
    Array(3).fill('whatever-the-network'),
  );
  expect(await up(name)).toMatchObject({ changed: false });
}

describe('the network', () => {
  /** Returns the labels that mark the network as the ensemble's, as flags of `docker network create`. */
  const labelsOfNetwork = async (): Promise<string[]> => {
    const labels = JSON.parse(await docker('network', 'inspect', '--format', '{{json .Labels}}', network())) as Record<
      string,
      string
    >;
    return Object.entries(labels).flatMap(([key, value]) => ['--label', `${key}=${value}`]);
  };

  async function replaceNetwork(labels: readonly string[]): Promise<void> {
    const before = await networkId();
    await docker('network', 'rm', network());
    await docker('network', 'create', ...labels, network());
    expect(await networkId()).not.toBe(before);
  }

  it('is repaired after the running members were moved to another one, and it was recreated', async () => {
    const renamed = `${name}-renamed`;
    const labels = await labelsOfNetwork();
    await docker('network', 'create', renamed);
    ensembles.defer(() => docker('network', 'rm', renamed));
    for (const container of containers()) {
      await docker('network', 'connect', renamed, container);
      await docker('network', 'disconnect', network(), container);
    }
    await docker('network', 'rm', network());
    const seen = await fetchStatus(name);
    expect(seen.causes.map(({ member, cause }) => [member, cause.split(':')[0]])).toEqual(
      [1, 2, 3].map((id) => [id, 'its container is not attached to the network of the ensemble']),
    );
    // On two networks, a member's name has two addresses, and it listens on only one. zkd never disconnects a member
    // from a network that it does not own.
    for (const container of containers()) await docker('network', 'disconnect', renamed, container);
    await docker('network', 'create', ...labels, network());
    await expectRepaired();
  });

  it('is a conflict if an unlabelled one replaces it, and is repaired if a labelled one does', async () => {
    const labels = await labelsOfNetwork();
    await docker('stop', ...containers());
    await docker('network', 'rm', network());
    await docker('network', 'create', network());
    const before = await networkId();
    await expectFailure(['cluster', 'up', name], {
      exitCode: 4,
      code: 'conflict',
      messageParts: [`Network "${network()}" exists and does not belong to ensemble "${name}"`],
    });
    expect(await networkId()).toBe(before);
    expect(await docker('inspect', '--format', '{{.State.Status}}', ...containers())).toBe('exited\nexited\nexited');
    await replaceNetwork(labels);
    await expectRepaired();
  });
});

describe('a configuration that was edited', () => {
  it('causes a warning when up starts the member, and is left unchanged', async () => {
    const member = cluster.members[1] as Member;
    const path = '/conf/zoo.cfg';
    await docker('stop', member.container);
    const original = (await ensembles.engine.readFile(member.container, path))?.toString('utf8') ?? '';
    const edited = `${original.replace(/^tickTime=.*$/m, 'tickTime=1900')}# by hand\n`;
    expect(edited).toContain('tickTime=1900');
    const write = (content: string): Promise<void> =>
      ensembles.engine.writeFiles(member.container, [{ path, content, mode: 0o644, uid: 1000, gid: 1000 }]);
    await write(edited);

    const { exitCode, stderr } = await zkd(['cluster', 'up', name]);
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain('configuration of member 2 was edited by hand (tickTime)');
    expect((await ensembles.engine.readFile(member.container, path))?.toString('utf8')).toBe(edited);
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
    await write(original);
  });
});
