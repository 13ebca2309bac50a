/**
 * A running ensemble is changed repeatedly. Members are replaced one at a time, and a client loses no write.
 * test/soak/roll.test.ts kills zkd at other points and covers the digest of an older zkd.
 * test/unit/cluster/actions/up/roll.test.ts kills zkd at every point on a fake engine.
 */
// @module-tag curator
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { imageVersion } from '../../../src/cluster/model/image-version.js';
import { IMAGE_3_8 } from '../../support/images.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { killUp, nth } from '../../support/scenarios/killed-up.js';
import { until, useWriters } from '../../support/clients/curator-writer.js';
import {
  IMAGE,
  SMALL_LOGS,
  docker,
  ensembleResources,
  expectFailure,
  expectHumanFailure,
  expectJsonFailure,
  fetchStatus,
  listResources,
  run,
  succeed,
  type Cluster,
  type UpDocument,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const writers = useWriters(ensembles);
const name = ensembles.name();
const containers = [1, 2, 3].map((id) => `zkd-${name}-${id}`);
let cluster: Cluster;

interface RollDocument extends UpDocument {
  readonly outages: readonly { readonly member: number; readonly ms: number }[];
}

const roll = (...args: string[]): Promise<RollDocument> =>
  succeed<RollDocument>(['cluster', 'up', name, '--pull', 'never', '--timeout', '120s', ...args]);
/** Returns the members in the order in which they are replaced. */
const leaderLast = (): number[] => [...[1, 2, 3].filter((id) => id !== cluster.leader), cluster.leader ?? 0];
const identities = (): Promise<string[]> =>
  Promise.all(
    containers.map((container) =>
      docker('exec', container, 'sh', '-c', 'cat /data/myid /conf/zkd-super /conf/zoo.cfg.dynamic.*'),
    ),
  );

/** Returns the digest in `zoo.cfg` that authorizes zkd to reconfigure the servers. */
async function digestIn(container: string): Promise<string | undefined> {
  const zooCfg = await docker('exec', container, 'cat', '/conf/zoo.cfg');
  return /superDigest=super:(.*)$/m.exec(zooCfg.replaceAll('\\', ''))?.[1];
}

/** Asserts that every member has the desired settings and this revision. */
async function expectIntact(revision: number): Promise<void> {
  const intactEnsemble = ensembleResources(name, 3);
  expect(await listResources(name)).toEqual({
    ...intactEnsemble,
    volumes: [...intactEnsemble.volumes, `zkd-${name}-settings-${revision}`].sort(),
  });
  const facts = '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}} {{.HostConfig.Memory}}';
  const seen = (await docker('inspect', '--format', facts, ...containers)).split('\n');
  expect(seen).toEqual(Array(3).fill(`running unless-stopped ${(80 + 256) * 1024 ** 2}`));
}

it('upgrades from 3.8 with a new heap and setting, and loses no acknowledged write although zkd is killed', async () => {
  const digest = ['--set', 'DigestAuthenticationProvider.digestAlg=SHA-256'];
  const small = ['--heap', '64m', '--tick-time', '500ms', ...digest, ...SMALL_LOGS];
  ({ cluster } = await up(name, '--client-port', 'auto', '--image', IMAGE_3_8, ...small));
  const writer = writers.start({ connect: cluster.connect, tracker: 'no-tracker', root: '/roll' });
  await until('it writes', () => writer.acknowledged() >= 20);
  const before = await identities();

  const desired = ['--image', IMAGE, '--heap', '80m', '--set', 'snapCount=5000'];
  const rejected = await expectFailure(['cluster', 'up', name, ...desired], {
    exitCode: 2,
    code: 'usage',
    messageParts: [/an upgrade from ZooKeeper 3\.8\.\d+ to 3\.(9|\d\d)\.\d+/, 'requires confirmation'],
  });
  expect(rejected.suggestions).toEqual(['Run the same command with --yes']);

  const [first = 0, ...others] = leaderLast();
  // With an image other than the stock one, zkd first removes a temporary container.
  const oldContainer = cluster.members.find(({ id }) => id === first)?.containerId;
  const oldContainerIsRemoved = nth(1, new RegExp(`^DELETE /containers/${oldContainer}$`));
  expect(await killUp(name, oldContainerIsRemoved, [...desired, '--yes', '--timeout', '120s'])).toBeDefined();
  expect((await fetchStatus(name)).causes.map(({ member }) => member)).toEqual([first]);
  const finished = await roll(...desired, '--yes');
  expect(finished.outages.map(({ member }) => member)).toEqual(others);
  const acknowledged = writer.acknowledged();
  await until('it writes on', () => writer.acknowledged() >= acknowledged + 20);
  await writer.end();

  expect(finished.cluster?.connect).toBe(cluster.connect);
  const release = imageVersion(await ensembles.engine.findImage(IMAGE));
  expect(finished.cluster?.members.map(({ version }) => version)).toEqual([release, release, release]);
  expect(await identities()).toEqual(before);
  expect(await docker('exec', containers[1] ?? '', 'cat', '/conf/zoo.cfg')).toContain('snapCount=5000');
  const credential = await docker('exec', containers[1] ?? '', 'cat', '/conf/zkd-super');
  expect(await digestIn(containers[1] ?? '')).toBe(createHash('sha256').update(credential).digest('base64'));
  await expectIntact(2);
  expect((await roll()).changed).toBe(false);
  const back = ['cluster', 'up', name, '--image', IMAGE_3_8, '--yes'];
  await expectFailure(back, { exitCode: 12, code: 'refused', messageParts: ['older'] });
  expect((await fetchStatus(name)).healthy).toBe(true);
});

itInSoak(
  'stops with an intact quorum at an invalid setting, reverts it, and moves all members to new ports',
  async () => {
    ({ cluster } = await fetchStatus(name));
    const [first = 0, second = 0] = leaderLast();
    const args = ['cluster', 'up', name, '--set', 'initLimit=abc', '--timeout', '30s'];
    const failure = expectJsonFailure(await run(args), {
      exitCode: 7,
      code: 'timeout',
      messageParts: [`Member ${first} is not in sync after it was replaced, so the command stopped`, 'abc'],
    });
    expect(failure.details).toMatchObject({ replaced: [], failed: first, remaining: [second, cluster.leader] });
    expect(failure.suggestions).toContain(`zkd cluster up ${name} --set initLimit=`);
    // Repeating the command with the invalid setting affects no other member.
    expectHumanFailure(await zkd(args), {
      exitCode: 7,
      messageParts: [`Member ${second} was not replaced, so the command stopped`, 'abc'],
    });
    const seen = await fetchStatus(name);
    expect(seen.causes.map(({ member }) => member)).toEqual([first]);
    expect(seen.cluster.leader).toBe(cluster.leader);

    const back = await roll('--set', 'initLimit=');
    expect(back.plan).toEqual([
      'save the new settings (revision 4)',
      `replace member ${first} (unhealthy): initLimit abc -> none`,
    ]);

    const port = Number(cluster.members[0]?.address.split(':')[1]) + 10;
    const moved = await roll('--client-port', String(port));
    expect(moved.cluster?.connect).toBe([0, 1, 2].map((index) => `127.0.0.1:${port + index}`).join(','));
    expect(moved.outages.map(({ member }) => member)).toEqual(leaderLast());
    for (const { ms } of moved.outages) expect(ms).toBeGreaterThan(100);
    expect(await docker('exec', containers[2] ?? '', 'sh', '-c', 'cat /conf/zoo.cfg.dynamic.*')).toContain(
      `server.1=zkd-${name}-1:2888:3888:participant;zkd-${name}-1:${port}`,
    );
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
    await expectIntact(5);
  },
);
